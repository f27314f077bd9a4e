// Ticks: decides when a lane wakes by itself. It sleeps until something is due, and owes its groups
// the ticks that passed meanwhile. Owned by its Lane.
#pragma once

#include <cstdint>
#include <functional>

#include "broker/cluster/tick_clock.h"
#include "broker/runtime/timer.h"
#include "raft/config.h"

namespace warren::cluster {

class Ticks {
 public:
  Ticks(runtime::Scheduler& reactor, const raft::Config& config, std::function<void()> wake);

  void start();
  void stop();
  bool run() const { return runs_; }
  std::int64_t take_owed(BootTime now) { return runs_ ? clock_.due(now) : 0; }
  // After a turn at `turned`: for so many ticks, or until the deadline. One that the turn has
  // passed already stands for the next tick.
  void sleep(std::uint32_t ticks, BootTime deadline, BootTime turned);

 private:
  runtime::Scheduler& reactor_;
  const std::function<void()> wake_;
  const std::uint32_t longest_;  // sleep
  TickClock clock_;
  runtime::Timer timer_;
  BootTime wakes_at_{};
  bool runs_ = false;
};

}  // namespace warren::cluster
