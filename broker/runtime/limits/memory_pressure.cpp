#include "broker/runtime/limits/memory_pressure.h"

#include <algorithm>

namespace warren::runtime {

namespace {

constexpr std::uint64_t fastest_growth_per_ms = 2u << 20;
constexpr Milliseconds shortest_check_interval{10};
// Most peaks end sooner. After this time, a few large connections must not keep all new ones out.
constexpr Milliseconds tolerated_peak{5000};

// The size halves with each step, so that the largest connections of all reactors go first.
std::uint64_t least_evicted_bytes(std::int64_t steps) {
  return std::uint64_t{16u << 20} >> std::min<std::int64_t>(steps, 8);
}

}  // namespace

// A watermark above the default raises the mark, so that the memory alarm still comes first.
std::uint64_t MemoryPressure::critical_bytes(std::uint64_t watermark) const {
  const std::uint64_t above = available_bytes_ - std::min(available_bytes_, watermark);
  return available_bytes_ - std::clamp(above / 8 * 5, available_bytes_ / 16, available_bytes_ / 4);
}

MemoryPressure::Verdict MemoryPressure::update(BootTime now, Usage usage) {
  const std::uint64_t critical = critical_bytes(usage.watermark);
  const std::uint64_t margin = available_bytes_ - critical;
  // The rest of the margin is for the program's code, and for growth until a busy reactor evicts.
  const std::uint64_t relieved = critical - margin / 16, urgent = critical + margin / 4;
  const std::uint64_t refusing = critical + margin / 8, admitting = refusing - margin / 16;
  const auto track = [now](std::optional<BootTime>& since, bool is_above) {
    since = is_above ? std::optional(since.value_or(now)) : std::nullopt;
  };
  track(critical_since_, usage.bytes > (critical_since_ ? relieved : critical));
  track(refusing_since_, usage.bytes > (refusing_since_ ? admitting : refusing));
  track(urgent_since_, usage.bytes > urgent);
  if (!critical_since_) {
    const Milliseconds safe((critical - usage.bytes) / fastest_growth_per_ms);
    return {.next_check = std::max(safe, shortest_check_interval)};
  }
  Verdict verdict{.is_critical = true, .next_check = shortest_check_interval};
  if (!refusing_since_) return verdict;
  verdict.refuses_clients = true;
  const BootTime overdue = now - *refusing_since_ - tolerated_peak;
  if (!urgent_since_ && overdue < BootTime(0)) return verdict;
  verdict.excess_bytes = usage.bytes - (urgent_since_ ? relieved : admitting);
  verdict.least_bytes = least_evicted_bytes(std::max<std::int64_t>(
      overdue / Milliseconds(250), (now - urgent_since_.value_or(now)) / Milliseconds(20)));
  return verdict;
}

}  // namespace warren::runtime
