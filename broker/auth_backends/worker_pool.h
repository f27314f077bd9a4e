// WorkerPool: runs one back end's blocking calls. Threads start on demand and end when idle. They
// share ownership of the pool, so that stop() need not wait for a server that hangs. A watchdog
// thread fails the requests whose calls outlast their deadline. Any thread.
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
#include <optional>
#include <shared_mutex>
#include <string>
#include <utility>

#include "broker/auth/authorizer.h"
#include "broker/auth_backends/refusal.h"
#include "broker/auth_backends/server_status.h"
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
  // `status` is told the outcome of each request, and may be null.
  WorkerPool(std::string name, std::size_t max_threads, Milliseconds timeout,
             std::shared_ptr<ServerStatus> status = nullptr)
      : name_(std::move(name)),
        max_threads_(max_threads),
        timeout_(timeout),
        status_(std::move(status)) {}

  // `work` should return by its deadline, and must own what it uses, because it may outlast `done`
  // and stop(). If too many requests are waiting, or the result is late, `done` gets 541 instead.
  template <typename T>
  void submit(std::function<Result<T>(Deadline)> work, std::function<void(Result<T>)> done) {
    const auto slot = std::make_shared<Result<T>>(outage(""));
    enqueue([slot, work = std::move(work)](Deadline deadline) { *slot = work(deadline); },
            [this, slot, done = std::move(done)](const Failure& failure) {
              Result<T> result = failure ? Result<T>(std::unexpected(*failure)) : std::move(*slot);
              record(is_outage(result) ? &result.error() : nullptr);
              done(std::move(result));
            });
  }
  // The same for a permission. An error other than an outage is logged, and refuses it.
  void decide(std::function<Result<bool>(Deadline)> work, std::function<void(auth::Decision)> done);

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

  using Failure = std::optional<Error>;  // set if the work has no result
  struct Callback {
    Deadline deadline;
    std::function<void(const Failure&)> done;
  };

  void enqueue(std::function<void(Deadline)> work, std::function<void(const Failure&)> done);
  bool start_threads();
  void run_thread();
  void run_watchdog();
  void finish(std::uint64_t id, bool has_result);
  void record(const Error* outage) const;

  const std::string name_;
  const std::size_t max_threads_;
  const Milliseconds timeout_;
  const std::shared_ptr<ServerStatus> status_;
  std::atomic<Deadline> hangs_until_{};
  std::shared_mutex finishing_;  // held while a callback runs; taken before mutex_
  std::mutex mutex_;
  std::condition_variable has_work_, has_stopped_, thread_ended_;
  std::deque<Job> waiting_;
  std::map<std::uint64_t, Callback> callbacks_;  // of waiting and running jobs, by deadline too
  std::uint64_t next_id_ = 0;
  Deadline started_at_{};  // of the latest job
  std::size_t threads_ = 0, running_jobs_ = 0;
  bool has_watchdog_ = false, stopped_ = false;
};

}  // namespace warren::auth_backends
