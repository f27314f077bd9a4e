#include "broker/history/sample_clock.h"

#include <algorithm>
#include <chrono>
#include <vector>

namespace warren::history {

namespace {

constexpr std::chrono::seconds peer_clock_lifetime{20};
constexpr Milliseconds period_length(metrics::period_ms);

}  // namespace

void SampleClock::on_peer(NodeId node, std::uint64_t wall_ms, BootTime now) {
  std::erase_if(peers_,
                [now](const auto& one) { return now - one.second.seen > peer_clock_lifetime; });
  peers_[node] = {wall_ms, now};
}

std::uint64_t SampleClock::time_ms(std::uint64_t wall_ms, BootTime now) const {
  std::vector times{wall_ms};
  for (const auto& [node, clock] : peers_)
    if (now - clock.seen <= peer_clock_lifetime)
      times.push_back(clock.wall_ms +
                      static_cast<std::uint64_t>((now - clock.seen) / Milliseconds(1)));
  std::ranges::sort(times);
  const std::uint64_t median = times[times.size() / 2];
  const std::uint64_t difference = std::max(median, wall_ms) - std::min(median, wall_ms);
  return difference <= clock_tolerance_ms ? wall_ms : median;
}

// After a jump back it stays where it was, because nothing can become younger again.
Period SampleClock::aging_time(Period current, Period newest, BootTime now) {
  if (!aged_to_) {
    aged_to_ = newest ? std::min(current, newest) : current;
    aged_at_ = now;
  }
  const auto steps = (now - aged_at_) / (period_length / 2);
  aged_at_ += steps * (period_length / 2);
  aged_to_ = std::clamp(current, aged_to_, aged_to_.next(static_cast<std::uint32_t>(steps)));
  return std::min(current, aged_to_);
}

SampleStep sample_step(std::uint64_t time_ms, Period last) {
  const Period period = metrics::period_at(time_ms);
  if (last && period == last.next()) return SampleStep::continue_run;
  const bool is_late = time_ms % metrics::period_ms > clock_tolerance_ms;
  return period == last || is_late ? SampleStep::wait : SampleStep::begin_run;
}

}  // namespace warren::history
