// SimReactor: a reactor in simulated time, by its node's clocks. Its turns come a little late, and
// now and then very late, so that the reactors of one node overtake each other.
#pragma once

#include <deque>
#include <functional>
#include <memory>

#include "broker/runtime/scheduler.h"
#include "tests/simulation/world.h"

namespace warren::simulation {

// A node's clocks, which survive its process: their speed, what the wall clock is wrong by, and
// when the node was booted.
struct Clock {
  std::int64_t drift_ppm = 0;
  std::int64_t wrong_ms = 0;
  BootTime booted{};
  std::uint64_t boots = 0;
  BootTime boot(BootTime world) const;
  Stamp wall(BootTime world) const;
  // How long a period of this clock takes in the world, at least.
  BootTime in_world(BootTime period) const;
};

class SimReactor final : public runtime::Scheduler {
 public:
  SimReactor(World& world, Clock clock, std::function<void()> after_turn)
      : world_(world), clock_(clock), after_turn_(std::move(after_turn)) {}

  void post(runtime::Task task) override;
  void at_turn_end(runtime::Task task) override;
  std::unique_ptr<runtime::Alarm> make_alarm() override;
  BootTime now() const override { return clock_.boot(world_.now()); }
  std::uint64_t wall_ms() const override { return clock_.wall(world_.now()).value; }

  // Posts it then, unless the process has ended.
  void post_after(BootTime in_world, std::function<void()> task);

 private:
  class SimAlarm;
  void plan_turn();
  void turn();

  World& world_;
  const Clock clock_;
  const std::function<void()> after_turn_;
  std::vector<runtime::Task> posted_, turn_end_;
  bool planned_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace warren::simulation
