#include "broker/auth_backends/worker_pool.h"

#include <openssl/crypto.h>
#include <pthread.h>
#include <signal.h>

#include <algorithm>
#include <thread>

#include "broker/runtime/log.h"

namespace warren::auth_backends {

namespace {

constexpr std::chrono::seconds idle_thread_lifetime{30};
// Enough for calls to a healthy server to end before the process does.
constexpr std::chrono::seconds stop_grace{1};
// An older timeout says little about the server.
constexpr std::chrono::minutes hang_lifetime{1};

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
                        std::function<void(bool)> done) {
  submit<bool>(std::move(work), [done = std::move(done)](const Result<bool>& allowed) {
    if (!allowed)
      runtime::log_warning("access is refused, because it cannot be checked: {}",
                           allowed.error().text);
    done(allowed.value_or(false));
  });
}

void WorkerPool::enqueue(std::function<void(Deadline)> work, std::function<void()> done) {
  std::unique_lock lock(mutex_);
  if (stopped_) return;
  if (waiting_.size() >= max_waiting_requests) {
    lock.unlock();
    return done();
  }
  waiting_.push_back({next_id_, Deadline::clock::now() + timeout_, std::move(work)});
  callbacks_.emplace(next_id_++, std::move(done));
  has_work_.notify_one();
  if (threads_ >= std::min(max_threads_, callbacks_.size())) return;
  ++threads_;
  std::thread(&WorkerPool::run_thread, shared_from_this()).detach();
}

void WorkerPool::run_thread() {
  set_up_worker_thread(name_);
  std::unique_lock lock(mutex_);
  const auto is_needed = [this] { return stopped_ || !waiting_.empty(); };
  while (has_work_.wait_for(lock, idle_thread_lifetime, is_needed) && !stopped_) {
    Job job = std::move(waiting_.front());
    waiting_.pop_front();
    lock.unlock();
    if (Deadline::clock::now() < job.deadline) job.work(job.deadline);
    job.work = nullptr;
    const Deadline now = Deadline::clock::now();
    const bool timed_out = now >= job.deadline - timeout_ / 50;  // libraries round timeouts down
    hangs_until_ = timed_out ? now + hang_lifetime : Deadline();
    finish(job.id);
    lock.lock();
  }
  OPENSSL_thread_stop();  // later it could race with OpenSSL's clean-up at the process's exit
  --threads_;
  thread_ended_.notify_all();
}

void WorkerPool::finish(std::uint64_t id) {
  const std::shared_lock finishing(finishing_);
  std::unique_lock lock(mutex_);
  const auto callback = callbacks_.extract(id);
  lock.unlock();
  if (callback) callback.mapped()();
}

void WorkerPool::stop() {
  std::unique_lock finishing(finishing_);
  std::unique_lock lock(mutex_);
  if (std::exchange(stopped_, true)) return;
  waiting_.clear();
  callbacks_.clear();
  finishing.unlock();
  has_work_.notify_all();
  thread_ended_.wait_for(lock, stop_grace, [this] { return threads_ == 0; });
}

}  // namespace warren::auth_backends
