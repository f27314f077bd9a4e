// Reactor: one thread with its own io_context(1); it owns what lives on it. Objects of other
// threads reach it by post, never by a lock. Constructing it starts the thread; stop() or the
// destructor ends it after the tasks that are already there. Lifetime: the node's; outlives all
// that lives on it.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "broker/base/check.h"
#include "broker/base/clock.h"
#include "broker/runtime/scheduler.h"

// Only declared, so that code without sockets does not compile Asio.
namespace boost::asio {
class io_context;
}

namespace warren::runtime {

class Reactor final : public Scheduler {
 public:
  explicit Reactor(std::string name);
  ~Reactor() override;
  Reactor(const Reactor&) = delete;
  Reactor& operator=(const Reactor&) = delete;

  // Any thread. Tasks of one thread run in the order posted; all that gathered runs in one turn,
  // unless it takes longer than 10 ms. After stop() they are dropped.
  void post(Task task) override;

  // On the reactor. Runs once when the handlers that are ready now have run, or 10 ms of them: the
  // place for what is done once per batch (one write per connection, one proposal per group).
  void at_turn_end(Task task) override;

  bool is_here() const { return std::this_thread::get_id() == thread_id_.load(); }
  // The check at the door of each object that lives here.
  void assert_here() const { CHECK(is_here(), "not on reactor {}", name_); }

  const std::string& name() const { return name_; }
  boost::asio::io_context& io() { return *io_; }
  BootTime now() const override;
  std::uint64_t wall_ms() const override;
  std::unique_ptr<Alarm> make_alarm() override;
  // Coroutines started by spawn that have not ended. Any thread.
  std::uint64_t running_coroutines() const { return coroutines_.load(); }

  // Any thread but its own. Runs what was posted before, then ends the thread. Idempotent.
  void stop();

 private:
  friend class CoroutineCount;
  class Wakeup;

  void run();
  bool wait_for_handler();
  bool poll_briefly();  // true if a handler ran
  void run_posted();
  void run_turn_end();
  bool turn_is_long() const;

  const std::string name_;
  std::atomic<std::uint64_t> coroutines_{0};  // before io_, whose end still counts down
  const std::unique_ptr<boost::asio::io_context> io_;
  const std::unique_ptr<Wakeup> wakeup_;
  std::atomic<std::thread::id> thread_id_;

  std::mutex posted_mutex_;
  std::vector<Task> posted_;
  bool closed_ = false;

  std::vector<Task> batch_;  // taken from posted_; those before next_task_ have run
  std::size_t next_task_ = 0;
  std::vector<Task> turn_end_;
  BootTime turn_ends_{0};  // when it is long
  BootTime polls_again_at_{0};
  int poll_score_ = 0;  // positive while most waits are short
  std::thread thread_;  // last: it uses all of the above
};

// A few reactors, one per core, named "<prefix>0", "<prefix>1", ….
class ReactorPool {
 public:
  // REQUIRES: count >= 1.
  ReactorPool(std::string_view prefix, std::size_t count);

  std::size_t size() const { return reactors_.size(); }
  Reactor& at(std::size_t index) { return *reactors_.at(index); }
  // Round robin, for whatever comes new. Any thread.
  Reactor& next() { return *reactors_[next_.fetch_add(1) % reactors_.size()]; }
  // The reactor that the caller runs on, or null.
  Reactor* here();
  void stop();

 private:
  std::vector<std::unique_ptr<Reactor>> reactors_;
  std::atomic<std::size_t> next_{0};
};

}  // namespace warren::runtime
