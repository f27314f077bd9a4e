// Poller: the one thread on which all of a node's gRPC operations complete. gRPC's callback API is
// avoided because it passes each event between threads, which costs more than handling the event.
// Owned by Peers.
#pragma once

#include <grpcpp/completion_queue.h>
#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <thread>

#include "broker/base/clock.h"
#include "broker/peers/grpc/handoff.h"

namespace warren::peers {

class Poller {
 public:
  using Completion = std::move_only_function<void(bool ok)>;

  explicit Poller(std::unique_ptr<grpc::ServerCompletionQueue> queue) : queue_(std::move(queue)) {}
  ~Poller() { stop(); }

  // `tend` runs after each completion, and returns how soon it must run again if there is none.
  void start(std::function<Milliseconds()> tend);
  // Completes the operations in progress. REQUIRES: only their completions start further ones.
  void stop();

  grpc::ServerCompletionQueue* queue() { return queue_.get(); }
  // Returns a tag for exactly one operation on queue().
  void* tag(Completion completion) {
    ++pending_;
    return hand_to_grpc(new Completion(std::move(completion)));
  }
  // Starts an operation. If gRPC completes it immediately, the completion runs on this thread
  // without waking another, so the caller must not hold any lock.
  void begin_here(const std::function<void()>& operation);

 private:
  void complete(void* tag, bool ok);
  void release();

  const std::unique_ptr<grpc::ServerCompletionQueue> queue_;
  std::atomic<std::size_t> pending_ = 1;  // the operations, and one more until stop()
  std::thread thread_;
};

}  // namespace warren::peers
