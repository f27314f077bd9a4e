#include "tests/simulation/sim_reactor.h"

#include <algorithm>
#include <utility>

namespace warren::simulation {

BootTime Clock::boot(BootTime world) const {
  const BootTime passed = world - booted;
  return passed + passed * drift_ppm / 1'000'000;
}

Stamp Clock::wall(BootTime world) const {
  // Right, but for wrong_ms, when the world begins.
  const BootTime fast = world + (world - World::begin) * drift_ppm / 1'000'000;
  const auto ms = std::chrono::duration_cast<Milliseconds>(fast).count() + wrong_ms;
  return Stamp(1'700'000'000'000 + static_cast<std::uint64_t>(ms));
}

BootTime Clock::in_world(BootTime period) const {
  return std::max(period, BootTime(0)) * 1'000'000 / (1'000'000 + drift_ppm) + BootTime(2);
}

class SimReactor::SimAlarm final : public runtime::Alarm {
 public:
  explicit SimAlarm(SimReactor& reactor) : reactor_(reactor) {}
  void set(BootTime after, runtime::Task task) override {
    task_ = std::make_shared<runtime::Task>(std::move(task));
    World& world = reactor_.world_;
    world.at(world.now() + reactor_.clock_.in_world(after), [this, set = std::weak_ptr(task_)] {
      if (const auto due = set.lock()) reactor_.post(std::move(*due));
    });
  }
  void cancel() override { task_.reset(); }

 private:
  SimReactor& reactor_;
  std::shared_ptr<runtime::Task> task_;
};

std::unique_ptr<runtime::Alarm> SimReactor::make_alarm() {
  return std::make_unique<SimAlarm>(*this);
}

void SimReactor::post(runtime::Task task) {
  posted_.push_back(std::move(task));
  plan_turn();
}

void SimReactor::at_turn_end(runtime::Task task) {
  turn_end_.push_back(std::move(task));
  plan_turn();
}

void SimReactor::post_after(BootTime in_world, std::function<void()> task) {
  world_.at(world_.now() + in_world,
            [this, alive = std::weak_ptr(alive_), task = std::move(task)]() mutable {
              if (!alive.expired()) post(std::move(task));
            });
}

void SimReactor::plan_turn() {
  if (std::exchange(planned_, true)) return;
  const bool late = world_.faulty && world_.chance(2);
  if (late) ++world_.tally["late reactor"];
  world_.after_us(world_.draw(5, late ? 20'000 : 50), [this, alive = std::weak_ptr(alive_)] {
    if (!alive.expired()) turn();
  });
}

void SimReactor::turn() {
  for (runtime::Task& task : std::exchange(posted_, {}))
    task();
  for (int round = 0; round < 3; ++round)
    for (runtime::Task& task : std::exchange(turn_end_, {}))
      task();
  planned_ = false;
  if (!posted_.empty() || !turn_end_.empty()) plan_turn();
  after_turn_();
}

}  // namespace warren::simulation
