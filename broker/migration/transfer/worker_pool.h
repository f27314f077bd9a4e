// WorkerPool: the connections on which a QueueTransfer works on several queues at a time. Its calls
// block, run the I/O on the calling thread, and report the progress.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <functional>
#include <list>
#include <memory>
#include <optional>

#include "broker/migration/connections.h"
#include "broker/migration/transfer/transfer_state.h"

namespace warren::migration {

struct Worker {
  Worker(const asio::any_io_executor& executor, std::shared_ptr<shovel::Budget> budget,
         bool has_link)
      : connections(executor, std::move(budget), has_link), engine(connections.engine()) {}

  Connections connections;
  TransferEngine& engine;
  std::unique_ptr<shovel::Link> destination_link;  // for the current queue, at a RabbitMQ
  // Set by a stop: when to give up waiting for confirms, unless `progress` changes.
  std::optional<shovel::Clock::time_point> stop_deadline;
  std::uint64_t progress = 0;
  bool is_busy = false;
  bool is_waiting = false;  // for room in a full queue; the round continues without it
};

class WorkerPool {
 public:
  // `state` must outlive this.
  explicit WorkerPool(TransferState& state);

  // Runs `job` on `count` workers until each has finished or is parked. Returns the first error.
  Outcome<> run(std::size_t count, const std::function<asio::awaitable<Outcome<>>(Worker&)>& job);
  // Lets the worker wait for room outside the round. Requeueing its messages and retrying later
  // would count against their delivery limit. Returns false if too many are waiting.
  bool park(Worker& worker, const Queue& queue);
  // Closes the connections of all but `count` workers. Parked workers are not affected.
  void keep_engines(std::size_t count);

  // As those of QueueTransfer.
  void run_for(std::chrono::milliseconds time);
  bool poll(std::uint64_t waiting);
  void finish();
  std::size_t source_connections() const;

  asio::awaitable<Outcome<>> connect(Worker& worker);
  // Does nothing for null.
  static asio::awaitable<Outcome<>> close_engine(Worker* worker);

  bool is_first(const Worker& worker) const { return &worker == &workers_.front(); }
  bool has_parked() const { return !waiting_.empty(); }
  // A job of the current run() has returned an error.
  bool has_failed() const { return !outcome_; }

 private:
  void run_once();
  void report();
  void stop(std::list<Worker>& workers);

  TransferState& state_;
  asio::io_context io_{1};
  asio::executor_work_guard<asio::io_context::executor_type> work_guard_{io_.get_executor()};
  const std::shared_ptr<shovel::Budget> budget_;
  std::list<Worker> workers_, waiting_;
  Outcome<> outcome_;  // of run()
  shovel::Clock::time_point next_report_;
};

}  // namespace warren::migration
