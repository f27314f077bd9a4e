// Stream: one end of a gRPC call, reduced to sending and reading messages. Its operations keep it
// alive, so an owner may drop it at any time after close(). Any thread may send; what is read comes
// on the poller's thread as a rule.
#pragma once

#include <grpcpp/channel.h>
#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "broker/peers/poller.h"
#include "broker/peers/write_queue.h"

namespace warren::peers {

inline constexpr std::string_view raft_method = "/warren.proto.Raft/Messages";
inline constexpr std::string_view snapshot_method = "/warren.proto.Raft/InstallSnapshot";
inline constexpr std::string_view session_method = "/warren.proto.Sessions/Session";

using Metadata = std::multimap<std::string, std::string>;
// Of ours or gRPC's. Empty: there is none.
std::string_view value_of(const auto& metadata, const char* key) {
  const auto at = metadata.find(key);
  return at == metadata.end() ? "" : std::string_view(at->second.data(), at->second.size());
}

grpc::ByteBuffer buffer_of(Slices message);
grpc::ByteBuffer buffer_of(std::string octets);
std::string octets_of(const grpc::ByteBuffer& buffer);
template <typename Message>
bool parse(grpc::ByteBuffer& buffer, Message& message) {
  return grpc::SerializationTraits<Message>::Deserialize(&buffer, &message).ok();
}

class Stream : public std::enable_shared_from_this<Stream> {
 public:
  // False: the message is malformed, and the stream is closed.
  using Received = std::function<bool(grpc::ByteBuffer&)>;

  explicit Stream(Poller& poller) : poller_(poller) {}
  virtual ~Stream() = default;

  // A stream with a gap would deceive both ends, so one whose peer reads too little is closed.
  void send(Slices message, Order order = Order::kept);
  void close();
  // One message. Null: the stream has ended.
  void read(std::move_only_function<void(grpc::ByteBuffer*)> done);
  void read_all(Received received, std::function<void()> ended);

 protected:
  // Writes wait for the first call, once the stream is open.
  void write_next(bool ok);
  Poller& poller_;

 private:
  virtual void start_read(grpc::ByteBuffer* into, void* tag) = 0;
  virtual void start_write(const grpc::ByteBuffer& message, void* tag) = 0;
  virtual void cancel() = 0;

  std::mutex mutex_;
  WriteQueue waiting_;
  bool writing_ = true;
  bool broken_ = false;
  grpc::ByteBuffer incoming_;
};

// The end that opened it.
class OutgoingStream final : public Stream {
 public:
  struct Events {
    std::function<void()> up;  // the peer's server has accepted it
    Received received;
    std::function<void(const grpc::Status&)> done;  // the last call
    // Asked before anything is sent or read.
    std::function<bool(const grpc::ClientContext&)> believes;
  };
  using Stream::Stream;
  // No event comes from inside the call.
  void open(const std::shared_ptr<grpc::Channel>& channel, std::string_view method,
            const Metadata& metadata, Events events);

 private:
  void start_read(grpc::ByteBuffer* into, void* tag) override { call_->Read(into, tag); }
  void start_write(const grpc::ByteBuffer& message, void* tag) override {
    call_->Write(message, tag);
  }
  void cancel() override { context_.TryCancel(); }
  void finish();

  grpc::ClientContext context_;
  std::unique_ptr<grpc::GenericClientAsyncReaderWriter> call_;
  Events events_;
  grpc::Status status_;
};

// The end that a server has: of a stream, or of a question. Dropping it cancels the call.
class IncomingCall final : public Stream {
 public:
  using Stream::Stream;
  // `came(false)`: the server has stopped.
  void await(grpc::AsyncGenericService& service, Poller::Completion came);
  grpc::GenericServerContext& context() { return context_; }

  // One of these three.
  void accept();  // as a stream
  void answer(std::string octets);
  void refuse(const grpc::Status& status);

 private:
  void start_read(grpc::ByteBuffer* into, void* tag) override { call_.Read(into, tag); }
  void start_write(const grpc::ByteBuffer& message, void* tag) override {
    call_.Write(message, tag);
  }
  void cancel() override { context_.TryCancel(); }

  grpc::GenericServerContext context_;
  grpc::GenericServerAsyncReaderWriter call_{&context_};
};

}  // namespace warren::peers
