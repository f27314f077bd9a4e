// Replication over gRPC at its cheapest: one stream of raw bytes for each follower, polled by the
// thread that uses it.
#pragma once

#include <fcntl.h>
#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>

#include <array>
#include <memory>
#include <string>

#include "tests/bench/floor/require.h"

namespace warren::bench {

inline void* next_completion(grpc::CompletionQueue& queue) {
  void* tag = nullptr;
  bool succeeded = false;
  require(queue.Next(&tag, &succeeded) && succeeded, "gRPC");
  return tag;
}

inline grpc::ByteBuffer to_buffer(const std::string& bytes) {
  const grpc::Slice slice(bytes);
  return {&slice, 1};
}

class GrpcFollower {
 public:
  explicit GrpcFollower(int leader) {
    grpc::ServerBuilder builder;
    builder.RegisterAsyncGenericService(&service_);
    queue_ = builder.AddCompletionQueue();
    server_ = builder.BuildAndStart();
    require(::fcntl(leader, F_SETFL, O_NONBLOCK) == 0, "fcntl");
    grpc::AddInsecureChannelFromFd(server_.get(), leader);
    service_.RequestCall(&context_, &stream_, queue_.get(), queue_.get(), this);
    next_completion(*queue_);
  }

  // All entries are equal, so the bytes are not copied out of gRPC's buffer.
  void receive(const std::string& entry) {
    grpc::ByteBuffer buffer;
    stream_.Read(&buffer, this);
    next_completion(*queue_);
    require(buffer.Length() == entry.size(), "gRPC read");
  }

  void acknowledge() {
    stream_.Write(to_buffer("+"), this);
    next_completion(*queue_);
  }

 private:
  grpc::AsyncGenericService service_;
  std::unique_ptr<grpc::ServerCompletionQueue> queue_;
  std::unique_ptr<grpc::Server> server_;
  grpc::GenericServerContext context_;
  grpc::GenericServerAsyncReaderWriter stream_{&context_};
};

class GrpcLeader {
 public:
  GrpcLeader(int first, int second) {
    connect(followers_[0], first);
    connect(followers_[1], second);
  }

  void send(const std::string& entry) {
    ++sent_;
    const grpc::ByteBuffer buffer = to_buffer(entry);
    for (Follower& follower : followers_)
      follower.stream->Write(buffer, this);
    for (writes_ = followers_.size(); writes_ > 0;)
      poll();
  }

  void await_one_follower() {
    while (followers_[0].acknowledged < sent_ && followers_[1].acknowledged < sent_)
      poll();
  }

 private:
  struct Follower {
    grpc::ClientContext context;
    std::unique_ptr<grpc::GenericClientAsyncReaderWriter> stream;
    grpc::ByteBuffer reply;
    std::size_t acknowledged = 0;
  };

  void connect(Follower& follower, int socket) {
    grpc::GenericStub stub(grpc::CreateInsecureChannelFromFd("follower", socket));
    follower.stream = stub.PrepareCall(&follower.context, "/Floor/Replicate", &queue_);
    follower.stream->StartCall(this);
    next_completion(queue_);
    follower.stream->Read(&follower.reply, &follower);
  }

  // The tag of a write is this object, and that of a read is its follower.
  void poll() {
    void* tag = next_completion(queue_);
    if (tag == this) {
      --writes_;
      return;
    }
    auto* follower = static_cast<Follower*>(tag);
    ++follower->acknowledged;
    follower->stream->Read(&follower->reply, follower);
  }

  grpc::CompletionQueue queue_;
  std::array<Follower, 2> followers_;
  std::size_t sent_ = 0, writes_ = 0;
};

}  // namespace warren::bench
