#include "broker/auth_backends/worker_pool.h"

#include <openssl/crypto.h>
#include <pthread.h>
#include <signal.h>

#include <algorithm>

#include "broker/runtime/log.h"
#include "broker/runtime/system_clock.h"
#include "storage/thread/thread.h"

namespace warren::auth_backends {

namespace {

constexpr std::chrono::seconds idle_thread_lifetime{30};
// Enough for calls to a healthy server to end before the process does.
constexpr std::chrono::seconds stop_grace{1};
// An older timeout says little about the server.
constexpr std::chrono::minutes hang_lifetime{1};
// A call that keeps its deadline has a more specific error than the watchdog.
constexpr Milliseconds watchdog_delay{200};

void set_up_worker_thread(const std::string& name) {
  pthread_setname_np(pthread_self(), name.substr(0, 15).c_str());
  // OpenLDAP writes to its sockets without MSG_NOSIGNAL.
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGPIPE);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
}

}  // namespace

Milliseconds time_until(Deadline deadline) {
  return std::max(Milliseconds(1),
                  std::chrono::ceil<Milliseconds>(deadline - Deadline::clock::now()));
}

void WorkerPool::decide(std::function<Result<bool>(Deadline)> work,
                        std::function<void(auth::Decision)> done) {
  submit<bool>(std::move(work), [done = std::move(done)](const Result<bool>& allowed) {
    if (is_outage(allowed)) return done(auth::Decision::unavailable);
    if (!allowed)
      runtime::log_warning("access is refused, because it cannot be checked: {}",
                           allowed.error().text);
    done(auth::decision_of(allowed.value_or(false)));
  });
}

void WorkerPool::enqueue(std::function<void(Deadline)> work,
                         std::function<void(const Failure&)> done) {
  std::unique_lock lock(mutex_);
  if (stopped_) return;
  if (waiting_.size() >= max_waiting_requests) {
    lock.unlock();
    return done(
        outage("{}: too many requests are waiting: check that the server answers", name_).error());
  }
  if (!start_threads()) {
    lock.unlock();
    return done(
        outage("{}: no thread can be started: raise the limit of processes", name_).error());
  }
  const Deadline deadline = Deadline::clock::now() + timeout_;
  waiting_.push_back({next_id_, deadline, std::move(work)});
  callbacks_.emplace(next_id_++, Callback{deadline, std::move(done)});
  has_work_.notify_one();
}

// Returns false if another request would have no thread to wait for. REQUIRES: the mutex.
bool WorkerPool::start_threads() {
  const auto start = [this](auto run) {
    return storage::Thread::start_detached(std::bind_front(run, shared_from_this()));
  };
  if (!has_watchdog_) has_watchdog_ = start(&WorkerPool::run_watchdog);
  if (!has_watchdog_) return false;
  if (threads_ >= std::min(max_threads_, running_jobs_ + waiting_.size() + 1)) return true;
  if (start(&WorkerPool::run_thread)) ++threads_;
  return threads_ > 0;
}

void WorkerPool::run_thread() {
  set_up_worker_thread(name_);
  std::unique_lock lock(mutex_);
  const auto is_needed = [this] { return stopped_ || !waiting_.empty(); };
  while (has_work_.wait_for(lock, idle_thread_lifetime, is_needed) && !stopped_) {
    Job job = std::move(waiting_.front());
    waiting_.pop_front();
    ++running_jobs_;
    started_at_ = Deadline::clock::now();
    lock.unlock();
    const bool is_in_time = Deadline::clock::now() < job.deadline;
    if (is_in_time) job.work(job.deadline);
    job.work = nullptr;
    const Deadline now = Deadline::clock::now();
    const bool timed_out = now >= job.deadline - timeout_ / 50;  // libraries round timeouts down
    hangs_until_ = timed_out ? now + hang_lifetime : Deadline();
    finish(job.id, is_in_time);
    lock.lock();
    --running_jobs_;
  }
  OPENSSL_thread_stop();  // later it could race with OpenSSL's clean-up at the process's exit
  --threads_;
  thread_ended_.notify_all();
}

// A later request has a later deadline, so new requests need not wake this thread.
void WorkerPool::run_watchdog() {
  set_up_worker_thread(name_);
  std::unique_lock lock(mutex_);
  while (!callbacks_.empty()) {
    const std::uint64_t id = callbacks_.begin()->first;
    const Deadline due = callbacks_.begin()->second.deadline + watchdog_delay;
    has_stopped_.wait_until(lock, due, [this] { return stopped_; });
    if (!callbacks_.contains(id)) continue;
    if (!waiting_.empty() && waiting_.front().id == id) waiting_.pop_front();
    lock.unlock();
    hangs_until_ = Deadline::clock::now() + hang_lifetime;
    finish(id, false);
    lock.lock();
  }
  OPENSSL_thread_stop();
  has_watchdog_ = false;
  thread_ended_.notify_all();
}

void WorkerPool::finish(std::uint64_t id, bool has_result) {
  const std::shared_lock finishing(finishing_);
  std::unique_lock lock(mutex_);
  const auto callback = callbacks_.extract(id);
  lock.unlock();
  if (!callback) return;
  Failure failure;
  if (!has_result) failure = outage("{}: no answer within {} ms", name_, timeout_.count()).error();
  callback.mapped().done(failure);
}

void WorkerPool::record(const Error* outage) const {
  if (status_ == nullptr) return;
  if (outage == nullptr) return status_->record_answer();
  status_->record_failure(outage->text, runtime::boot_now());
}

void WorkerPool::stop() {
  std::unique_lock finishing(finishing_);
  std::unique_lock lock(mutex_);
  if (std::exchange(stopped_, true)) return;
  waiting_.clear();
  callbacks_.clear();
  finishing.unlock();
  has_work_.notify_all();
  has_stopped_.notify_all();
  thread_ended_.wait_for(lock, stop_grace,
                         [this] { return threads_ == running_jobs_ && !has_watchdog_; });
  // It counts from the start of the call, so that the waits of several pools do not add up.
  thread_ended_.wait_until(lock, started_at_ + stop_grace, [this] { return threads_ == 0; });
}

}  // namespace warren::auth_backends
