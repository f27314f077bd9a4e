#include "broker/peers/grpc/poller.h"

#include <grpc/grpc.h>
#include <pthread.h>
#include <utility>

#include "broker/peers/grpc/grpc_version.h"

namespace warren::peers {

void Poller::complete(void* tag, bool ok) {
  const std::unique_ptr<Completion> completion(static_cast<Completion*>(take_from_grpc(tag)));
  (*completion)(ok);
  release();
}

// A completion may start the next read or write, and gRPC aborts if the queue is shut down by then.
void Poller::release() {
  if (--pending_ == 0) queue_->Shutdown();
}

void Poller::start(std::function<Milliseconds()> tend) {
  thread_ = std::thread([this, tend = std::move(tend)] {
    pthread_setname_np(pthread_self(), "peers");
    for (;;) {
      void* tag = nullptr;
      bool ok = false;
      const auto next =
          queue_->AsyncNext(&tag, &ok, gpr_time_from_millis(tend().count(), GPR_TIMESPAN));
      if (next == grpc::CompletionQueue::SHUTDOWN) return;
      if (next == grpc::CompletionQueue::GOT_EVENT) complete(tag, ok);
    }
  });
}

void Poller::stop() {
  if (!thread_.joinable()) return;
  release();
  thread_.join();
}

// CompletionQueue::DoThenAsyncNext does the same, and then polls on the caller's thread.
void Poller::begin_here(const std::function<void()>& operation) {
  if (!is_tested_grpc()) return operation();
  grpc_completion_queue_thread_local_cache_init(queue_->cq());
  operation();
  void* tag = nullptr;
  int succeeded = 0;
  if (grpc_completion_queue_thread_local_cache_flush(queue_->cq(), &tag, &succeeded) == 0) return;
  bool ok = succeeded != 0;
  if (static_cast<grpc::internal::CompletionQueueTag*>(tag)->FinalizeResult(&tag, &ok))
    complete(tag, ok);
}

}  // namespace warren::peers
