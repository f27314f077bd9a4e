#include "broker/migration/transfer/worker_pool.h"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>

namespace warren::migration {

namespace {

constexpr std::size_t max_waiting_engines = 256;  // up to three file descriptors each
constexpr std::uint64_t budget_bytes = 192u << 20;
constexpr std::chrono::milliseconds report_interval{100};
constexpr std::chrono::seconds confirm_timeout_after_stop{10};

}  // namespace

WorkerPool::WorkerPool(TransferState& state)
    : state_(state), budget_(std::make_shared<shovel::Budget>(shovel::Budget{budget_bytes})) {}

Outcome<> WorkerPool::run(std::size_t count,
                          const std::function<asio::awaitable<Outcome<>>(Worker&)>& job) {
  while (workers_.size() < count)
    workers_.emplace_back(io_.get_executor(), budget_, state_.has_links());
  for (auto worker = workers_.begin(); count > 0; ++worker, --count) {
    worker->is_busy = true;
    asio::co_spawn(
        io_, job(*worker), [this, worker](const std::exception_ptr& thrown, Outcome<> one) {
          worker->is_busy = false;
          if (outcome_)
            outcome_ =
                thrown ? fault("internal error: a library threw an exception") : std::move(one);
        });
  }
  while (std::ranges::any_of(workers_, &Worker::is_busy))
    run_once();
  return std::exchange(outcome_, {});
}

bool WorkerPool::park(Worker& worker, const Queue& queue) {
  if (waiting_.size() >= max_waiting_engines) return false;
  ++state_.result.left;
  state_.add_discrepancy(queue, {"the destination refuses its messages"});
  worker.is_waiting = state_.of(queue).is_full = true;
  const auto is_this = [&](const Worker& one) { return &one == &worker; };
  waiting_.splice(waiting_.end(), workers_, std::ranges::find_if(workers_, is_this));
  return true;
}

void WorkerPool::keep_engines(std::size_t count) {
  (void)run(workers_.size(), [&, at = std::size_t{0}](Worker& worker) mutable {
    return close_engine(at++ < count ? nullptr : &worker);
  });
  while (workers_.size() > count)
    workers_.pop_back();
}

void WorkerPool::run_for(std::chrono::milliseconds time) {
  for (const auto until = shovel::Clock::now() + time;
       !state_.stopped && shovel::Clock::now() < until;)
    run_once();
}

bool WorkerPool::poll(std::uint64_t waiting) {
  state_.progress.waiting = waiting;
  if (shovel::Clock::now() < next_report_) return !state_.stopped;
  io_.poll();
  report();
  return !state_.stopped;
}

void WorkerPool::finish() {
  keep_engines(0);
  while (!waiting_.empty()) {
    stop(waiting_);
    run_once();
  }
}

// A destination that is frozen or has an alarm sends no confirms, and an impatient operator would
// kill the process before it has saved the messages.
void WorkerPool::stop(std::list<Worker>& workers) {
  const shovel::Clock::time_point now = shovel::Clock::now();
  for (Worker& worker : workers) {
    if (!worker.stop_deadline) worker.engine.request_stop();
    const std::uint64_t progress = state_.progress.moved + worker.engine.pending();
    if (std::exchange(worker.progress, progress) != progress || !worker.stop_deadline)
      worker.stop_deadline = now + confirm_timeout_after_stop;
    if (now < *worker.stop_deadline) continue;
    worker.stop_deadline = now + confirm_timeout_after_stop;
    const std::string reason =
        fmt::format("no confirm in {} s", confirm_timeout_after_stop.count());
    worker.engine.close_destination(reason);
    if (worker.destination_link) worker.destination_link->close(reason);
  }
}

std::size_t WorkerPool::source_connections() const {
  return (workers_.size() + waiting_.size()) * (state_.has_links() ? 2 : 1);
}

asio::awaitable<Outcome<>> WorkerPool::connect(Worker& worker) {
  return worker.connections.open(state_.options.from, state_.options.to);
}

asio::awaitable<Outcome<>> WorkerPool::close_engine(Worker* worker) {
  if (worker != nullptr) co_await worker->connections.close();
  co_return Outcome<>();
}

void WorkerPool::run_once() {
  io_.run_one_for(report_interval);
  report();
}

void WorkerPool::report() {
  waiting_.remove_if([](const Worker& worker) { return !worker.is_busy; });
  if (shovel::Clock::now() < next_report_) return;
  next_report_ = shovel::Clock::now() + report_interval;
  state_.stopped |= !state_.options.report(state_.progress);
  if (!state_.stopped) return;
  stop(workers_);
  stop(waiting_);
}

}  // namespace warren::migration
