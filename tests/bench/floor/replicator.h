// Replicator: sends bytes to two followers and to the leader's own log, and reports how many of
// them a quorum has synced. There are no terms, elections or retries. It runs one thread for the
// log and one for gRPC until the process ends. The caller's mutex protects its state.
#pragma once

#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <cstring>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/peers/grpc/window_updates.h"
#include "tests/bench/floor/log.h"
#include "tests/bench/floor/require.h"

namespace warren::bench {

class Replicator {
 public:
  using OnCommit = std::function<void(std::uint64_t position)>;  // called with the mutex locked

  Replicator(const std::array<std::string, 2>& followers, std::mutex& mutex, OnCommit on_commit)
      : mutex_(mutex), on_commit_(std::move(on_commit)) {
    for (std::size_t i = 0; i < followers.size(); ++i)
      connect(streams_[i], followers[i]);
    std::thread([this] { write_log(); }).detach();
    std::thread([this] { poll(); }).detach();
  }

  // Returns the position after the bytes. REQUIRES: the mutex is locked.
  std::uint64_t append(const Bytes& bytes) {
    unsynced_.push_back(bytes);
    const grpc::Slice slice(
        const_cast<char*>(bytes.data()), bytes.size(),
        [](void* owner) { delete static_cast<Bytes*>(owner); }, new Bytes(bytes));
    for (Stream& stream : streams_)
      stream.unsent.push_back(slice);
    return appended_ += bytes.size();
  }

  // Starts to replicate what was appended, and unlocks the mutex.
  void flush(std::unique_lock<std::mutex> lock) {
    if (unsynced_.empty()) return;
    for (Stream& stream : streams_)
      if (!stream.unsent.empty()) send(stream);
    lock.unlock();
    has_unsynced_.notify_one();
  }

 private:
  static constexpr std::chrono::milliseconds heartbeat_interval{100};  // Warren's default
  // Commits wait for a replica that is this far behind, so that all three do the whole work.
  static constexpr std::uint64_t max_lag_bytes = 16u << 20;

  // The tag of a read is `reply`, and that of a write is `unsent`.
  struct Stream {
    grpc::ClientContext context;
    std::unique_ptr<grpc::GenericClientAsyncReaderWriter> call;
    peers::WindowUpdates window_updates;
    grpc::ByteBuffer reply;
    std::vector<grpc::Slice> unsent;
    bool is_writing = false;
    std::uint64_t synced = 0;
  };

  void connect(Stream& stream, const std::string& address) {
    grpc::ChannelArguments arguments;
    arguments.SetInt(GRPC_ARG_MINIMAL_STACK, 1);
    arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
    arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
    grpc::GenericStub stub(
        grpc::CreateCustomChannel(address, grpc::InsecureChannelCredentials(), arguments));
    stream.call = stub.PrepareCall(&stream.context, "/Floor/Replicate", &queue_);
    stream.call->StartCall(this);
    void* tag = nullptr;
    bool succeeded = false;
    require(queue_.Next(&tag, &succeeded) && succeeded, "connect to a follower");
  }

  static void send(Stream& stream) {
    if (std::exchange(stream.is_writing, true)) return;
    stream.call->Write({stream.unsent.data(), stream.unsent.size()}, &stream.unsent);
    stream.unsent.clear();
  }

  static void read(Stream& stream) {
    stream.window_updates.begin_read([&] { stream.call->Read(&stream.reply, &stream.reply); });
  }

  [[noreturn]] void write_log() {
    std::vector<Bytes> batch;
    for (std::unique_lock lock(mutex_);;) {
      has_unsynced_.wait(lock, [this] { return !unsynced_.empty(); });
      batch.swap(unsynced_);
      const std::uint64_t position = appended_;
      lock.unlock();
      for (const Bytes& bytes : batch)
        log_.append(bytes.view());
      log_.sync();
      batch.clear();
      lock.lock();
      synced_ = position;
      commit();
    }
  }

  [[noreturn]] void poll() {
    for (Stream& stream : streams_)
      read(stream);
    for (;;) {
      void* tag = nullptr;
      bool succeeded = true;
      const auto deadline = std::chrono::system_clock::now() + heartbeat_interval;
      const bool is_idle =
          queue_.AsyncNext(&tag, &succeeded, deadline) == grpc::CompletionQueue::TIMEOUT;
      require(succeeded, "exchange messages with a follower");
      const std::scoped_lock lock(mutex_);
      for (Stream& stream : streams_) {
        if (tag == &stream.unsent) stream.is_writing = false;
        if (tag == &stream.reply) on_reply(stream);
        if (is_idle || !stream.unsent.empty()) send(stream);
      }
    }
  }

  void on_reply(Stream& stream) {
    grpc::Slice reply;
    require(stream.reply.DumpToSingleSlice(&reply).ok() && reply.size() == sizeof stream.synced,
            "read a reply");
    std::memcpy(&stream.synced, reply.begin(), reply.size());
    commit();
    stream.window_updates.on_message(reply.size());
    read(stream);
  }

  void commit() {
    std::array positions{synced_, streams_[0].synced, streams_[1].synced};
    std::ranges::sort(positions);
    on_commit_(std::min(positions[1], positions[0] + max_lag_bytes));
  }

  std::mutex& mutex_;
  OnCommit on_commit_;
  Log log_;
  std::vector<Bytes> unsynced_;
  std::condition_variable has_unsynced_;
  grpc::CompletionQueue queue_;
  std::array<Stream, 2> streams_;
  std::uint64_t appended_ = 0, synced_ = 0;
};

}  // namespace warren::bench
