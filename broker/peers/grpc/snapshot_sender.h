// SnapshotSender: sends this node's durable snapshots to followers that fell behind. Each node gets
// one at a time, from a thread of its own, so that a hung node does not delay the others. The other
// end is cluster/lane/snapshot_installs.h. Owned by Peers.
#pragma once

#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>

#include "broker/peers/grpc/calls.h"
#include "broker/peers/wire.h"
#include "storage/database.h"
#include "storage/read_pool.h"
#include "storage/thread/thread.h"

namespace warren::peers {

class SnapshotSender {
 public:
  // A follower that accepts nothing for this long counts as hung, and the transfer is retried.
  // It has longer for the last part, in proportion to the state that it must load.
  static constexpr Milliseconds default_patience{30000};

  // `way` returns no channel for an unknown node. The follower throttles a snapshot while `awaited`
  // reports that a client is waiting for an entry.
  SnapshotSender(storage::Database& database, storage::ReadPool& pool,
                 std::function<Calls::Way(NodeId)> way, std::function<bool()> awaited,
                 Milliseconds patience = default_patience);
  ~SnapshotSender();
  void stop();

  void send(SnapshotJob job);  // any thread

 private:
  using Job = SnapshotJob;

  // Sends to one node. Lives as long as the SnapshotSender.
  struct Sender {
    std::string node_name;
    std::deque<Job> jobs;
    grpc::ClientContext* context = nullptr;  // of the stream in progress
    std::chrono::steady_clock::time_point progress;
    bool has_warned = false;  // that no thread can be started
    storage::Thread thread;
  };

  void run(Sender& sender);
  void watch();
  std::optional<raft::Index> stream(Sender& sender, const Job& job);
  bool pause(Sender& sender, Milliseconds time);
  bool begin(Sender& sender, grpc::ClientContext& context, const Metadata& metadata);
  void note_progress(Sender& sender, std::chrono::microseconds extra_time = {});

  storage::Database& database_;
  storage::ReadPool& pool_;
  const std::function<Calls::Way(NodeId)> way_;
  const std::function<bool()> awaited_;
  const Milliseconds patience_;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::map<NodeId, std::unique_ptr<Sender>> senders_;
  bool stopping_ = false;
  storage::Thread watcher_;
};

}  // namespace warren::peers
