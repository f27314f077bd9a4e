// Follower: one thread that reads bytes from a gRPC stream, syncs all that have arrived, and
// replies with the number of bytes that it has synced so far. An empty message is a heartbeat.
#pragma once

#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/grpcpp.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "broker/peers/grpc/window_updates.h"
#include "tests/bench/floor/log.h"
#include "tests/bench/floor/require.h"

namespace warren::bench {

class Follower {
 public:
  explicit Follower(const std::string& address) {
    grpc::ServerBuilder builder;
    builder.AddListeningPort(address, grpc::InsecureServerCredentials());
    builder.AddChannelArgument(GRPC_ARG_MINIMAL_STACK, 1);
    builder.AddChannelArgument(GRPC_ARG_ALLOW_REUSEPORT, 0);
    builder.SetMaxReceiveMessageSize(-1);
    builder.RegisterAsyncGenericService(&service_);
    queue_ = builder.AddCompletionQueue();
    server_ = builder.BuildAndStart();
    require(server_ != nullptr, "listen for the leader");
  }

  [[noreturn]] void run() {
    service_.RequestCall(&context_, &stream_, queue_.get(), queue_.get(), &context_);
    for (;;) {
      poll(gpr_inf_future(GPR_CLOCK_MONOTONIC));
      if (!owes_reply_ || is_writing_) continue;
      while (poll(gpr_inf_past(GPR_CLOCK_MONOTONIC))) {
      }
      log_.sync();
      const grpc::Slice position(&received_, sizeof received_);
      stream_.Write(grpc::ByteBuffer(&position, 1), &is_writing_);
      is_writing_ = true;
      owes_reply_ = false;
    }
  }

 private:
  // Handles one completion. Returns false if there was none before the deadline.
  bool poll(gpr_timespec deadline) {
    void* tag = nullptr;
    bool succeeded = false;
    if (queue_->AsyncNext(&tag, &succeeded, deadline) == grpc::CompletionQueue::TIMEOUT)
      return false;
    require(succeeded, "exchange messages with the leader");
    if (tag == &is_writing_) {
      is_writing_ = false;
      return true;
    }
    if (tag == &message_) append_message();
    window_updates_.begin_read([this] { stream_.Read(&message_, &message_); });
    return true;
  }

  void append_message() {
    require(message_.Dump(&slices_).ok(), "read a message");
    for (const grpc::Slice& slice : slices_)
      log_.append({reinterpret_cast<const char*>(slice.begin()), slice.size()});
    slices_.clear();
    received_ += message_.Length();
    window_updates_.on_message(message_.Length());
    owes_reply_ = true;
  }

  Log log_;
  grpc::AsyncGenericService service_;
  std::unique_ptr<grpc::ServerCompletionQueue> queue_;
  std::unique_ptr<grpc::Server> server_;
  grpc::GenericServerContext context_;
  grpc::GenericServerAsyncReaderWriter stream_{&context_};
  peers::WindowUpdates window_updates_;
  grpc::ByteBuffer message_;
  std::vector<grpc::Slice> slices_;
  std::uint64_t received_ = 0;
  bool owes_reply_ = false, is_writing_ = false;
};

}  // namespace warren::bench
