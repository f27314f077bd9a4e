// ManualReactor: a reactor without a thread, whose time passes when the test says so.
#pragma once

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/runtime/scheduler.h"

namespace warren::test {

class ManualReactor final : public runtime::Scheduler {
 public:
  void post(runtime::Task task) override { posted_.push_back(std::move(task)); }
  void at_turn_end(runtime::Task task) override { turn_end_.push_back(std::move(task)); }
  std::unique_ptr<runtime::Alarm> make_alarm() override {
    return std::make_unique<Alarm>(*this, alarms_.emplace_back(std::make_shared<Set>()));
  }
  BootTime now() const override { return now_; }
  std::uint64_t wall_ms() const override {
    return static_cast<std::uint64_t>(now_ / Milliseconds(1));
  }

  // Turns until nothing is left to do.
  void run() {
    while (!posted_.empty() || !turn_end_.empty())
      for (runtime::Task& task : std::exchange(turn_end_.empty() ? posted_ : turn_end_, {}))
        task();
  }
  // The timers that become due meanwhile strike at its end.
  void hang(BootTime time) {
    now_ += time;
    for (const auto& alarm : alarms_)
      if (alarm->task && alarm->at <= now_) post(std::exchange(alarm->task, nullptr));
    wake_ups += posted_.empty() ? 0 : 1;
    run();
  }
  void wait(Milliseconds time) {
    for (run(); time > Milliseconds(0); --time)
      hang(Milliseconds(1));
  }

  int wake_ups = 0;  // by timers

 private:
  struct Set {
    BootTime at{};
    runtime::Task task;
  };
  struct Alarm final : runtime::Alarm {
    Alarm(const ManualReactor& of, std::shared_ptr<Set> own) : reactor(of), state(std::move(own)) {}
    void set(BootTime after, runtime::Task task) override {
      *state = {reactor.now() + after, std::move(task)};
    }
    void cancel() override { state->task = nullptr; }
    const ManualReactor& reactor;
    const std::shared_ptr<Set> state;
  };

  BootTime now_ = std::chrono::seconds(1000);
  std::vector<std::shared_ptr<Set>> alarms_;
  std::vector<runtime::Task> posted_, turn_end_;
};

}  // namespace warren::test
