// WorkerPool: runs one back end's blocking calls. Threads start on demand and end when idle. They
// share ownership of the pool, so that stop() need not wait for a server that hangs. Any thread.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <shared_mutex>
#include <string>
#include <utility>

#include "broker/auth_backends/refusal.h"
#include "broker/base/clock.h"

namespace warren::auth_backends {

using Deadline = std::chrono::steady_clock::time_point;

// At least a millisecond, because libraries take zero to mean no limit.
Milliseconds time_until(Deadline deadline);

class WorkerPool : public std::enable_shared_from_this<WorkerPool> {
 public:
  // Enough for the clients of a failed node that reconnect at once.
  static constexpr std::size_t max_waiting_requests = 4096;

  // `name` appears in errors and names the threads. `timeout` includes the wait for a thread.
  WorkerPool(std::string name, std::size_t max_threads, Milliseconds timeout)
      : name_(std::move(name)), max_threads_(max_threads), timeout_(timeout) {}

  // `work` must return by its deadline, and own what it uses, because it may outlast stop(). If too
  // many requests are waiting, or no thread is free in time, `done` gets an error instead.
  template <typename T>
  void submit(std::function<Result<T>(Deadline)> work, std::function<void(Result<T>)> done) {
    const auto result = std::make_shared<Result<T>>(
        outage("{}: too many requests are waiting: check that the server answers", name_));
    enqueue([result, work = std::move(work)](Deadline deadline) { *result = work(deadline); },
            [result, done = std::move(done)] { done(std::move(*result)); });
  }
  // The same for a permission. An error is logged, and denies it.
  void decide(std::function<Result<bool>(Deadline)> work, std::function<void(bool)> done);

  // Whether the latest request used up its time, and ended less than a minute ago.
  bool is_hanging() const { return Deadline::clock::now() < hangs_until_.load(); }

  // When it returns, every `done` has finished or has been destroyed.
  void stop();

 private:
  struct Job {
    std::uint64_t id;
    Deadline deadline;
    std::function<void(Deadline)> work;
  };

  void enqueue(std::function<void(Deadline)> work, std::function<void()> done);
  void run_thread();
  void finish(std::uint64_t id);

  const std::string name_;
  const std::size_t max_threads_;
  const Milliseconds timeout_;
  std::atomic<Deadline> hangs_until_{};
  std::shared_mutex finishing_;  // held while a callback runs; taken before mutex_
  std::mutex mutex_;
  std::condition_variable has_work_, thread_ended_;
  std::deque<Job> waiting_;
  std::map<std::uint64_t, std::function<void()>> callbacks_;  // of waiting and running jobs
  std::uint64_t next_id_ = 0;
  std::size_t threads_ = 0;
  bool stopped_ = false;
};

}  // namespace warren::auth_backends
