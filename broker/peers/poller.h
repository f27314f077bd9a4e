// Poller: the one thread on which all of a node's gRPC operations complete. gRPC's callback
// interface hands each event from thread to thread, which costs more than the event. Owned by
// Peers.
#pragma once

#include <grpcpp/completion_queue.h>
#include <functional>
#include <memory>
#include <thread>

#include "broker/base/clock.h"

namespace warren::peers {

class Poller {
 public:
  using Completion = std::move_only_function<void(bool ok)>;

  explicit Poller(std::unique_ptr<grpc::ServerCompletionQueue> queue) : queue_(std::move(queue)) {}
  ~Poller() { stop(); }

  // `tend` runs after each completion, and says how soon it wants to run again without one.
  void start(std::function<Milliseconds()> tend);
  // Completes what is under way. REQUIRES: no operation is begun any more.
  void stop();

  grpc::ServerCompletionQueue* queue() { return queue_.get(); }
  // For exactly one operation on queue().
  static void* tag(Completion completion) { return new Completion(std::move(completion)); }
  // Begins an operation. A completion that gRPC has at once runs on this thread, and wakes no
  // other: so the caller must hold no lock.
  void begin_here(const std::function<void()>& operation);

 private:
  static void complete(void* tag, bool ok);

  const std::unique_ptr<grpc::ServerCompletionQueue> queue_;
  std::thread thread_;
};

}  // namespace warren::peers
