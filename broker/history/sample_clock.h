// SampleClock: the time by which a node labels its samples and ages the history. It protects both
// against wall clocks that are wrong or that jump. A pure value with one owner: the clocks are
// arguments.
#pragma once

#include <cstdint>
#include <map>

#include "broker/base/clock.h"
#include "broker/history/series.h"

namespace warren::history {

// Clocks that differ by no more than this count as equal.
inline constexpr std::uint64_t clock_tolerance_ms = 1000;

class SampleClock {
 public:
  // Another node's wall clock showed `wall_ms` at `now`.
  void on_peer(NodeId node, std::uint64_t wall_ms, BootTime now);
  // This node's wall clock, or the median of all nodes' clocks if that differs. The samples of a
  // node with a wrong clock then still add up with those of the others.
  std::uint64_t time_ms(std::uint64_t wall_ms, BootTime now) const;

  // Returns the time against which ages are measured. It begins no later than `newest`, the newest
  // stored sample, if there is one. It follows a jump ahead only at twice the speed of real time,
  // so a clock that is briefly wrong expires nothing.
  Period aging_time(Period current, Period newest, BootTime now);

 private:
  struct PeerClock {
    std::uint64_t wall_ms = 0;
    BootTime seen{};
  };

  std::map<NodeId, PeerClock> peers_;
  Period aged_to_;
  BootTime aged_at_{};
};

enum class SampleStep : std::uint8_t { wait, continue_run, begin_run };

// Decides what a timer that fires at `time_ms` does. `last` is the last sample of the current run,
// or none. A run begins only at the start of a period, so that its first sample has the right time.
SampleStep sample_step(std::uint64_t time_ms, Period last);

}  // namespace warren::history
