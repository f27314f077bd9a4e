// WorkerPool: runs one bucket's blocking requests. Threads start on demand, take no asynchronous
// signal and end when idle. They share ownership of the pool, so that stop() need not wait for a
// mount that hangs. A watchdog thread fails the requests that outlast their deadline. Any thread.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <stop_token>
#include <thread>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/result.h"
#include "broker/http_client/http_client.h"

namespace warren::bucket {

using Deadline = std::chrono::steady_clock::time_point;

// The context that the pool passes to a request.
struct Call {
  // Moves the deadline to the pool's patience after `expected` from now.
  void expect(Milliseconds expected) const {
    deadline = Deadline::clock::now() + expected + patience;
  }

  std::stop_token stop;                        // requested once the pool has failed the request
  std::optional<http_client::Client>& client;  // this thread's, which keeps its connection
  std::atomic<Deadline>& deadline;
  Milliseconds patience;
};

struct PoolTimes {
  Milliseconds patience{30'000};  // for a thread to become free, and for each step of the work
  // Longer than an idle archive's pause between writes, so that it keeps one connection.
  Milliseconds idle_lifetime{15'000};
};

class WorkerPool : public std::enable_shared_from_this<WorkerPool> {
 public:
  static constexpr std::size_t max_threads = 32;
  // A request that hangs keeps its thread and its data. With so many, new ones are refused.
  static constexpr std::size_t max_hung_requests = 8;

  using Work = std::function<void(const Call&)>;
  using Done = std::function<void(std::optional<Error> failure)>;

  explicit WorkerPool(PoolTimes times) : times_(times) {}

  // `done` is called once. After a failure `work` may still be running, so it must own its data.
  void submit(Work work, Done done);
  // Fails the open requests, and waits for the callbacks on other threads. A callback may call it.
  void stop();

 private:
  struct Job {
    Work work;
    Done done;  // empty once it has been called
    std::atomic<Deadline> deadline;
    std::stop_source stop{};
  };
  using Jobs = std::deque<std::shared_ptr<Job>>;
  using Lock = std::unique_lock<std::mutex>;

  bool start_thread(void (WorkerPool::*run)());
  void run_worker();
  bool wait_for_work(Lock& lock);
  void run_watchdog();
  void fail_jobs_due_by(Deadline time, const Error& error, Lock& lock);
  void finish(Job& job, std::optional<Error> failure, Lock& lock);

  const PoolTimes times_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<std::condition_variable*> idle_;  // the last one is woken, so that the others end
  Jobs waiting_, running_;
  std::multiset<std::thread::id> in_callback_;
  std::size_t workers_ = 0;
  bool has_watchdog_ = false, stopped_ = false;
};

}  // namespace warren::bucket
