#include "broker/failover_test/event_loop.h"

#include <algorithm>

namespace warren::failover_test {

namespace {

constexpr Time tick_length{10};

std::unexpected<Abort> interruption() {
  return std::unexpected(Abort{Abort::Cause::interrupted, "the test was interrupted"});
}

}  // namespace

EventLoop::EventLoop(const Plan& plan, Timeline& timeline)
    : plan_(plan),
      timeline_(timeline),
      keeps_waiting_(io_.get_executor()),
      context_{io_, plan.nodes, plan.load} {}

void EventLoop::announce(std::string text) {
  Event event{now(), std::move(text)};
  plan_.on_event(event);
  timeline_.add(std::move(event));
}

Workload& EventLoop::start_workload(std::vector<amqp::QueueDeclare> queues,
                                    std::optional<std::size_t> faulty_node) {
  totals_ = {.end = now()};
  return workload_.emplace(context_, std::move(queues), faulty_node);
}

// Each session has a deadline for closing.
void EventLoop::end_workload() {
  workload_->stop();
  while (workload_->has_sessions())
    tick();
  workload_.reset();
}

void EventLoop::tick() {
  io_.run_until(context_.start + (now() / tick_length + 1) * tick_length);
  const Time time = now();
  own_delay_ = std::max(own_delay_, time - std::exchange(last_tick_, time) - tick_length);
  if (!workload_) return;
  for (std::string& change : workload_->tick())
    announce(std::move(change));
  if (!workload_->records().is_finishing && time - totals_.end > sample_length - tick_length / 2)
    take_sample();
}

void EventLoop::take_sample() {
  Records& records = workload_->records();
  const Sample totals{.end = now(),
                      .confirms = records.ledger.counts().confirmed,
                      .deliveries = records.deliveries};
  const Sample sample{totals.end,
                      totals.end - totals_.end,
                      totals.confirms - totals_.confirms,
                      totals.deliveries - totals_.deliveries,
                      records.pauses.take_recent(totals.end),
                      workload_->connected_nodes()};
  // The time that the clients need for their first connection is no pause.
  const bool has_started = totals_.deliveries > 0;
  totals_ = totals;
  if (!has_started) return;
  plan_.on_sample(sample);
  timeline_.add(sample);
}

Step EventLoop::wait(Time duration) {
  for (const Time end = now() + duration; now() < end && !is_interrupted();)
    tick();
  return is_interrupted() ? Step(interruption()) : Step();
}

Step EventLoop::await(std::string_view goal, Time timeout,
                      const std::function<std::string()>& problem) {
  for (const Time deadline = now() + timeout; !is_interrupted(); tick()) {
    const std::string text = problem();
    if (text.empty()) return {};
    if (now() > deadline)
      return std::unexpected(
          Abort{Abort::Cause::timed_out, fmt::format("timed out after {:g} s of waiting for {}: {}",
                                                     in_seconds(timeout), goal, text)});
  }
  return interruption();
}

}  // namespace warren::failover_test
