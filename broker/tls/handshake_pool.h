// HandshakePool: low-priority threads for the public-key operations of handshakes. Handshakes that
// have begun take precedence, so that under overload some finish instead of all timing out. Any
// thread.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <vector>

#include "storage/thread/thread.h"

namespace warren::tls {

class HandshakePool {
 public:
  // Counts as a handshake in progress until it is destroyed. It must not outlive the pool.
  using Permit = std::shared_ptr<void>;

  HandshakePool(std::size_t threads, std::size_t max_in_progress);
  // Drops the steps that have not started.
  ~HandshakePool();
  // The pool of this process. Its threads start with the first call.
  static HandshakePool& shared();

  // Starts the threads that the system has refused so far. Returns false if there is still none.
  bool start_threads();
  // A handshake has one step queued at a time, so the connection limits bound both queues.
  void begin(std::function<void(Permit)> first_step);
  void proceed(std::function<void()> step);
  // Whether a new handshake waits because every permit is in use.
  bool lacks_permits();

 private:
  // Blocks. Empty when the pool stops.
  std::function<void()> next_step();
  void release();

  const std::size_t max_threads_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::function<void(Permit)>> first_steps_;
  std::deque<std::function<void()>> later_steps_;
  std::size_t free_permits_;
  bool stopping_ = false;
  std::vector<storage::Thread> threads_;  // last: they use all of the above
};

}  // namespace warren::tls
