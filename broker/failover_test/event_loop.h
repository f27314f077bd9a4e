// EventLoop: keeps the clients running, and the timeline growing, while the test's steps wait for
// something. Every wait of a test goes through it. Owned by the runner. Lives on the test's thread.
#pragma once

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <functional>
#include <future>
#include <optional>
#include <string>
#include <utility>

#include "broker/failover_test/clients/workload.h"
#include "broker/failover_test/plan.h"
#include "broker/failover_test/verdict/verdict.h"

namespace warren::failover_test {

// The result of a step that can end the test.
using Step = std::expected<void, Abort>;

class EventLoop {
 public:
  // Both must outlive the loop.
  EventLoop(const Plan& plan, Timeline& timeline);

  const Context& context() const { return context_; }
  Time now() const { return context_.now(); }
  void announce(std::string text);

  Workload& start_workload(std::vector<amqp::QueueDeclare> queues,
                           std::optional<std::size_t> faulty_node);
  // Closes its connections in an orderly way first.
  void end_workload();

  // Runs the clients until the next tick, which is at most 10 ms away.
  void tick();
  // Fails only if the test is interrupted.
  Step wait(Time duration);
  // Polls `problem` until it returns an empty text. `goal` completes "waiting for".
  Step await(std::string_view goal, Time timeout, const std::function<std::string()>& problem);

  // Calls a function that blocks, on another thread.
  template <typename Function>
  auto in_background(Function function) {
    auto result = std::async(std::launch::async, std::move(function));
    while (result.wait_for(Time(0)) != std::future_status::ready)
      tick();
    return result.get();
  }

  bool is_interrupted() const { return plan_.interruptions() > accepted_interruptions_; }
  // From here on, only a further interruption counts.
  void accept_interruptions() { accepted_interruptions_ = plan_.interruptions(); }
  // The longest delay of a tick since the previous call.
  Time take_own_delay() { return std::exchange(own_delay_, Time(0)); }

 private:
  void take_sample();

  const Plan& plan_;
  Timeline& timeline_;
  boost::asio::io_context io_;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> keeps_waiting_;
  const Context context_;
  std::optional<Workload> workload_;
  Sample totals_;  // of the workload, at the end of the previous sample
  Time last_tick_{0}, own_delay_{0};
  int accepted_interruptions_ = 0;
};

}  // namespace warren::failover_test
