#include "broker/tls/handshake_pool.h"

#include <openssl/ssl.h>
#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "broker/runtime/limits/cpu_limit.h"

namespace warren::tls {

namespace {

// A thread still gets a tenth of a busy core, so clients can connect to a saturated node.
constexpr int added_niceness = 10;
constexpr std::size_t max_handshakes = 1024;  // each holds about 50 KiB

void lower_thread_priority() {
  const auto thread = static_cast<id_t>(::gettid());
  ::setpriority(PRIO_PROCESS, thread, ::getpriority(PRIO_PROCESS, thread) + added_niceness);
}

}  // namespace

HandshakePool::HandshakePool(std::size_t threads, std::size_t max_in_progress)
    : max_threads_(threads), free_permits_(max_in_progress) {
  // Exit handlers run in reverse order, and OpenSSL's must run after these threads have ended.
  OPENSSL_init_ssl(0, nullptr);
  start_threads();
}

bool HandshakePool::start_threads() {
  const std::lock_guard lock(mutex_);
  while (threads_.size() < max_threads_ && !stopping_) {
    storage::Thread thread = storage::Thread::start([this] {
      ::pthread_setname_np(::pthread_self(), "tls-handshake");
      lower_thread_priority();
      while (const std::function<void()> step = next_step())
        step();
    });
    if (!thread) break;
    threads_.push_back(std::move(thread));
  }
  return !threads_.empty();
}

HandshakePool::~HandshakePool() {
  const std::lock_guard lock(mutex_);
  stopping_ = true;
  changed_.notify_all();
}

HandshakePool& HandshakePool::shared() {
  static HandshakePool pool(std::clamp(static_cast<unsigned>(runtime::usable_cores() / 2), 2u, 8u),
                            max_handshakes);
  return pool;
}

void HandshakePool::begin(std::function<void(Permit)> first_step) {
  {
    const std::lock_guard lock(mutex_);
    first_steps_.push_back(std::move(first_step));
  }
  changed_.notify_one();
}

void HandshakePool::proceed(std::function<void()> step) {
  {
    const std::lock_guard lock(mutex_);
    later_steps_.push_back(std::move(step));
  }
  changed_.notify_one();
}

bool HandshakePool::lacks_permits() {
  const std::lock_guard lock(mutex_);
  return free_permits_ == 0 && !first_steps_.empty();
}

void HandshakePool::release() {
  std::unique_lock lock(mutex_);
  ++free_permits_;
  if (first_steps_.empty()) return;
  lock.unlock();
  changed_.notify_one();
}

std::function<void()> HandshakePool::next_step() {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] {
    return stopping_ || !later_steps_.empty() || (!first_steps_.empty() && free_permits_ > 0);
  });
  std::function<void()> step;
  if (stopping_) return step;
  if (!later_steps_.empty()) {
    step = std::move(later_steps_.front());
    later_steps_.pop_front();
    return step;
  }
  --free_permits_;
  step = [this, first = std::move(first_steps_.front())] {
    first(Permit(this, [](HandshakePool* pool) { pool->release(); }));
  };
  first_steps_.pop_front();
  return step;
}

}  // namespace warren::tls
