#include "broker/runtime/timer.h"

#include <utility>

namespace warren::runtime {

// Shared with the pending wait, which may outlive the Timer by one turn.
struct Timer::State {
  std::unique_ptr<Alarm> alarm;
  std::shared_ptr<Task> task;  // null: not active; shared so that a task may cancel itself
  Milliseconds period{0};
  std::uint64_t round = 0;  // a wait of an older round is ignored
};

Timer::Timer(Scheduler& scheduler) : state_(std::make_shared<State>(scheduler.make_alarm())) {}

Timer::~Timer() {
  cancel();
}

void Timer::start(BootTime after, Task task) {
  ++state_->round;
  state_->task = std::make_shared<Task>(std::move(task));
  state_->period = Milliseconds(0);
  arm(state_, after);
}

void Timer::start_every(Milliseconds period, Task task) {
  CHECK(period.count() > 0);
  start(period, std::move(task));
  state_->period = period;
}

void Timer::cancel() {
  ++state_->round;
  state_->task.reset();
  state_->alarm->cancel();
}

bool Timer::is_active() const {
  return state_->task != nullptr;
}

void Timer::arm(const std::shared_ptr<State>& state, BootTime after) {
  state->alarm->set(after, [state, round = state->round] {
    if (round != state->round || !state->task) return;
    const auto task = state->task;
    if (state->period.count() == 0) {
      state->task.reset();
    } else {
      arm(state, state->period);
    }
    (*task)();
  });
}

}  // namespace warren::runtime
