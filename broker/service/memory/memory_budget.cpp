#include "broker/service/memory/memory_budget.h"

#include <fmt/format.h>

#include <algorithm>

namespace warren::service {

namespace {

// In 32nds of the watermark: 12 MiB each by default.
struct Limits {
  std::uint64_t soft, hard;
};
constexpr std::uint64_t shares = 32, client_shares = 11;
// For all pools together, above their soft limits. One pool at its hard limit does not use it up.
constexpr std::uint64_t reserve_shares = 14;
// The highest hard limit while memory is critical. No soft limit is above it.
constexpr std::uint64_t critical_shares = 2;

constexpr Limits limits_of(Pool pool) {
  switch (pool) {
    case Pool::small_bodies:
      return {1, 12};
    // Only several connections that interleave bodies on many channels get to this hard limit.
    case Pool::large_bodies:
    case Pool::replies:
    case Pool::unrouted:
      return {2, 12};
    case Pool::interleaved:
    case Pool::conversions:
    case Pool::cleaner:
      return {0, 8};
    case Pool::requests:
      return {0, 4};
    // One group without a leader must not stop the publishers of the others at once.
    case Pool::pending:
      return {2, 5};
    case Pool::transactions:
      return {1, 8};
    case Pool::http:
      return {2, 14};
    case Pool::shovels:
      return {2, 10};
    case Pool::output:
      return {2, 12};
    default:
      return {1, 1};
  }
}

}  // namespace

Error no_memory_for(const char* objects) {
  return {ReplyCode::resource_error,
          fmt::format("the node is almost out of memory and accepts no new {}: try again later",
                      objects)};
}

// Output takes twice its size while it is copied from the pages that were read.
void MemoryBudget::set_headroom(std::uint64_t bytes) {
  output_limit_.store(used(Pool::output) + bytes / 2, std::memory_order_relaxed);
}

Result<void> MemoryBudget::check_growth(const char* objects) const {
  if (!refuses_clients()) return {};
  return std::unexpected(no_memory_for(objects));
}

bool MemoryBudget::is_full(Pool pool) const {
  return used(pool) >= watermark() / shares * limits_of(pool).soft;
}

bool MemoryBudget::is_exhausted(Pool pool, std::uint64_t more) const {
  return more >= room(pool);
}

// All publishers wait while Pool::pending or Pool::output is exhausted, including those whose
// commit would free the reserve. These two pools therefore use the reserve, but are not limited by
// it.
std::uint64_t MemoryBudget::room(Pool pool) const {
  if (pool == Pool::pending || pool == Pool::output) return room_alone(pool);
  const std::uint64_t share = watermark() / shares;
  std::uint64_t reserve = share * reserve_shares, below_soft_limit = 0;
  for (std::size_t index = 0; index < pool_count; ++index) {
    const auto one = static_cast<Pool>(index);
    const std::uint64_t bytes = used(one), soft_limit = share * limits_of(one).soft;
    if (bytes > soft_limit)
      reserve -= std::min(reserve, bytes - soft_limit);
    else if (one == pool)
      below_soft_limit = soft_limit - bytes;
  }
  return std::min(room_alone(pool), below_soft_limit + reserve);
}

std::uint64_t MemoryBudget::room_alone(Pool pool) const {
  const std::uint64_t share = watermark() / shares, hard = share * limits_of(pool).hard;
  const std::uint64_t least = std::min(hard, share * critical_shares);
  std::uint64_t limit = is_critical() ? least : hard;
  if (pool == Pool::output)
    limit = std::clamp(output_limit_.load(std::memory_order_relaxed), least, limit);
  return limit - std::min(limit, used(pool));
}

std::uint64_t MemoryBudget::client_limit() const {
  return watermark() / shares * client_shares;
}

// Any body may be returned to its publisher, and so end up in the output.
bool MemoryBudget::admits(Pool pool) const {
  if (is_full(pool)) return false;
  return pool == Pool::fetches || (!is_exhausted(Pool::pending) && !is_exhausted(Pool::output));
}

void Charge::move_to(Pool pool) {
  const std::size_t bytes = bytes_;
  set(0);
  pool_ = pool;
  set(bytes);
}

// Unsigned arithmetic wraps, so the addition also subtracts.
void Charge::count() {
  const std::uint64_t change = std::uint64_t{bytes_} - std::exchange(counted_, bytes_);
  budget_->used_[std::to_underlying(pool_)].fetch_add(change, std::memory_order_relaxed);
}

}  // namespace warren::service
