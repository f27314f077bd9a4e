#include "broker/bucket/worker_pool.h"

#include <openssl/crypto.h>
#include <pthread.h>
#include <signal.h>

#include <algorithm>
#include <utility>

namespace warren::bucket {

namespace {

// Enough for cancelled transfers to end before the process does.
constexpr Milliseconds stop_grace{200};

Error closed_error() {
  return {ReplyCode::resource_error, "the request was cancelled, because the bucket was closed"};
}

Error hung_error() {
  return {ReplyCode::resource_error,
          "the storage does not answer in time: check its server, the mount and the network"};
}

}  // namespace

void WorkerPool::submit(Work work, Done done) {
  const auto job = std::make_shared<Job>(std::move(work), std::move(done),
                                         Deadline::clock::now() + times_.patience);
  const auto self = shared_from_this();  // the callback may drop the bucket
  Lock lock(mutex_);
  if (stopped_) return finish(*job, closed_error(), lock);
  const auto hung =
      std::ranges::count_if(running_, [](const auto& one) { return one->stop.stop_requested(); });
  if (std::cmp_greater_equal(hung, max_hung_requests)) return finish(*job, hung_error(), lock);
  if (!has_watchdog_) has_watchdog_ = start_thread(&WorkerPool::run_watchdog);
  if (!idle_.empty()) {
    idle_.back()->notify_one();
    idle_.pop_back();
  } else if (has_watchdog_ && workers_ < max_threads &&
             workers_ <= running_.size() + waiting_.size()) {
    workers_ += start_thread(&WorkerPool::run_worker) ? 1 : 0;
  }
  if (has_watchdog_ && workers_ > 0) return waiting_.push_back(job);
  finish(*job,
         Error{ReplyCode::resource_error, "no thread can be started: raise the limit of processes"},
         lock);
}

// Unlike std::thread, it reports a failure, and sets the signal mask before the thread runs.
bool WorkerPool::start_thread(void (WorkerPool::*run)()) {
  using Body = std::function<void()>;
  auto body = std::make_unique<Body>([self = shared_from_this(), run] { (*self.*run)(); });
  const auto enter = [](void* argument) -> void* {
    pthread_setname_np(pthread_self(), "bucket");
    (*std::unique_ptr<Body>(static_cast<Body*>(argument)))();
    return nullptr;
  };
  sigset_t blocked, before;
  sigfillset(&blocked);
  for (const int crash : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT})
    sigdelset(&blocked, crash);
  pthread_sigmask(SIG_BLOCK, &blocked, &before);
  pthread_t thread;
  const bool started = pthread_create(&thread, nullptr, enter, body.get()) == 0;
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  if (!started) return false;
  std::ignore = body.release();
  pthread_detach(thread);
  return true;
}

void WorkerPool::run_worker() {
  std::optional<http_client::Client> client;
  Lock lock(mutex_);
  while (wait_for_work(lock)) {
    const std::shared_ptr<Job> job = running_.emplace_back(std::move(waiting_.front()));
    waiting_.pop_front();
    const Call call{job->stop.get_token(), client, job->deadline, times_.patience};
    call.expect({});
    lock.unlock();
    std::exchange(job->work, nullptr)(call);
    lock.lock();
    finish(*job, std::nullopt, lock);
    std::erase(running_, job);
  }
  // With the lock, so that no job is left to this thread. Closing connections does not wait.
  client.reset();
  OPENSSL_thread_stop();  // later it could race with OpenSSL's clean-up at the process's exit
  --workers_;
  changed_.notify_all();
}

bool WorkerPool::wait_for_work(Lock& lock) {
  const Deadline end = Deadline::clock::now() + times_.idle_lifetime;
  std::condition_variable woken;
  while (waiting_.empty() && !stopped_ && Deadline::clock::now() < end) {
    idle_.push_back(&woken);
    woken.wait_until(lock, end);
    std::erase(idle_, &woken);
  }
  return !waiting_.empty() && !stopped_;
}

void WorkerPool::run_watchdog() {
  Lock lock(mutex_);
  while (workers_ > 0 && !stopped_) {
    changed_.wait_for(lock, times_.patience / 10);
    fail_jobs_due_by(Deadline::clock::now(), hung_error(), lock);
  }
  has_watchdog_ = false;
}

// One at a time, because the lists change during a callback.
void WorkerPool::fail_jobs_due_by(Deadline time, const Error& error, Lock& lock) {
  const auto is_due = [time](const auto& job) { return job->done && job->deadline.load() <= time; };
  while (true) {
    Jobs& jobs = std::ranges::any_of(running_, is_due) ? running_ : waiting_;
    const auto found = std::ranges::find_if(jobs, is_due);
    if (found == jobs.end()) return;
    const std::shared_ptr<Job> job = *found;
    std::erase(waiting_, job);
    job->stop.request_stop();
    finish(*job, error, lock);
  }
}

void WorkerPool::finish(Job& job, std::optional<Error> failure, Lock& lock) {
  Done done = std::exchange(job.done, nullptr);
  if (!done) return;
  const auto place = in_callback_.insert(std::this_thread::get_id());
  lock.unlock();
  std::exchange(done, nullptr)(std::move(failure));  // destroys the captures without the lock
  lock.lock();
  in_callback_.erase(place);
  if (stopped_) changed_.notify_all();
}

void WorkerPool::stop() {
  Lock lock(mutex_);
  stopped_ = true;
  changed_.notify_all();
  for (std::condition_variable* woken : idle_)
    woken->notify_one();
  fail_jobs_due_by(Deadline::max(), closed_error(), lock);
  const std::size_t own_callbacks = in_callback_.count(std::this_thread::get_id());
  changed_.wait(lock, [&] { return in_callback_.size() == own_callbacks; });
  if (own_callbacks == 0) changed_.wait_for(lock, stop_grace, [this] { return workers_ == 0; });
}

}  // namespace warren::bucket
