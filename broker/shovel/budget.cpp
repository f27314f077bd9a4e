#include "broker/shovel/budget.h"

#include <algorithm>

namespace warren::shovel {

namespace {

constexpr std::uint64_t bookkeeping_bytes = 320;  // per message
// For one engine, and for all together.
constexpr std::uint64_t max_spooled_bytes = 16u << 20, max_total_spooled_bytes = 128u << 20;

std::uint64_t shared_part(std::uint64_t held_bytes) {
  return held_bytes - std::min(held_bytes, Allowance::own_bytes);
}

}  // namespace

Charge& Charge::operator=(Charge&& other) noexcept {
  const Charge previous(std::move(*this));
  allowance_ = std::move(other.allowance_);
  bytes_ = other.bytes_;
  return *this;
}

Charge::~Charge() {
  if (allowance_) allowance_->set_held(allowance_->held_bytes_ - bytes_);
}

std::optional<Allowance::Admission> Allowance::admit(std::size_t header_bytes,
                                                     std::uint64_t body_bytes) {
  std::uint64_t bytes = bookkeeping_bytes + header_bytes + body_bytes;
  bool to_file = false;
  if (held_bytes_ + bytes > own_bytes) set_backlogged(true);
  if (!fits(bytes)) {
    if (held_bytes_ > 0) return std::nullopt;
    to_file = body_bytes > 0 && !budget_->spool_directory.empty();
    if (to_file) bytes -= body_bytes;
  }
  set_held(held_bytes_ + bytes);
  return Admission{Charge(shared_from_this(), bytes), to_file};
}

std::optional<Allowance::Admission> Allowance::readmit(Charge& charge, std::size_t header_bytes,
                                                       std::uint64_t body_bytes) {
  set_held(held_bytes_ - charge.bytes_);
  std::optional<Admission> admission = admit(header_bytes, body_bytes);
  set_held(held_bytes_ + charge.bytes_);
  if (admission) charge = Charge();
  return admission;
}

// An engine must leave twice as much free as it holds. A single engine therefore gets a third of
// the budget, and n busy engines get 1/(n+2) each.
bool Allowance::fits(std::uint64_t bytes) const {
  const std::uint64_t wanted = shared_part(held_bytes_ + bytes);
  const std::uint64_t of_others = budget_->used_bytes - shared_part(held_bytes_);
  return wanted == 0 || of_others + 3 * wanted <= budget_->total_bytes;
}

void Allowance::set_held(std::uint64_t bytes) {
  budget_->used_bytes = budget_->used_bytes - shared_part(held_bytes_) + shared_part(bytes);
  held_bytes_ = bytes;
  if (bytes == 0) set_backlogged(false);
}

void Allowance::set_backlogged(bool backlogged) {
  if (std::exchange(is_backlogged_, backlogged) == backlogged) return;
  if (backlogged && ++*backlogs_ == 1) ++budget_->backlogged;
  if (!backlogged && --*backlogs_ == 0) --budget_->backlogged;
}

void Allowance::share_buffers(std::shared_ptr<std::uint64_t> backlogs) {
  set_backlogged(false);
  backlogs_ = std::move(backlogs);
}

void Allowance::add_spooled(std::int64_t bytes) {
  spooled_bytes_ += static_cast<std::uint64_t>(bytes);
  budget_->spooled_bytes += static_cast<std::uint64_t>(bytes);
}

bool Allowance::has_spooled_too_much() const {
  return spooled_bytes_ > max_spooled_bytes ||
         (spooled_bytes_ > own_bytes && budget_->spooled_bytes > max_total_spooled_bytes);
}

}  // namespace warren::shovel
