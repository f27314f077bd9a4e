#include "broker/runtime/limits/memory_retention.h"

#include <fmt/format.h>
#include <sys/resource.h>
#include <sys/types.h>

#include <cstddef>
#include <string>
#include <utility>

#include "broker/runtime/limits/allocator.h"

namespace warren::runtime {

namespace {

// This is more than the store's scrub reads.
constexpr std::uint64_t busy_bytes_per_ms = 20u << 10;
// A node that stays busy must not keep an old peak. The pause exceeds the allocator's decay time.
constexpr Milliseconds longest_retention{30'000}, retention_pause{4500};

template <typename Value>
Value allocator_option(const char* name) {
  Value value{};
  std::size_t size = sizeof value;
  mallctl(name, &value, &size, nullptr, 0);
  return value;
}

}  // namespace

std::uint64_t disk_traffic_bytes() {
  constexpr std::uint64_t block_bytes = 512;
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  return static_cast<std::uint64_t>(usage.ru_inblock + usage.ru_oublock) * block_bytes;
}

void retain_free_memory(bool retains) {
  if (mallctl == nullptr) return;
  ssize_t decay_ms = retains ? -1 : allocator_option<ssize_t>("opt.dirty_decay_ms");
  const auto arenas = allocator_option<unsigned>("opt.narenas");
  for (unsigned arena = 0; arena < arenas; ++arena) {
    const std::string name = fmt::format("arena.{}.dirty_decay_ms", arena);
    if (allocator_option<ssize_t>(name.c_str()) == decay_ms)
      mallctl(fmt::format("arena.{}.decay", arena).c_str(), nullptr, nullptr, nullptr, 0);
    else
      mallctl(name.c_str(), nullptr, nullptr, &decay_ms, sizeof decay_ms);
  }
}

bool MemoryRetention::update(BootTime now, std::uint64_t traffic_bytes, bool is_memory_short) {
  const auto elapsed_ms =
      static_cast<std::uint64_t>((now - std::exchange(updated_at_, now)) / Milliseconds(1));
  const bool is_busy =
      traffic_bytes - std::exchange(traffic_bytes_, traffic_bytes) > elapsed_ms * busy_bytes_per_ms;
  const bool is_pausing = !retains_ && now < changed_at_ + retention_pause;
  const bool is_allowed = retains_ ? now < changed_at_ + longest_retention : !is_pausing;
  if (retains_ == (is_busy && is_allowed && !is_memory_short)) return is_pausing;
  retains_ = !retains_;
  changed_at_ = now;
  return true;
}

}  // namespace warren::runtime
