// SnapshotSender: sends this node's durable snapshots to followers that fell behind, one at a time
// to each node, on a thread for each, so that one that hangs holds up nobody else. The other end is
// cluster/snapshot_intakes.h. Owned by Peers.
#pragma once

#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>

#include "broker/peers/calls.h"
#include "broker/peers/snapshot_pace.h"
#include "broker/peers/wire.h"
#include "proto/raft.pb.h"
#include "storage/database.h"

namespace warren::peers {

class SnapshotSender {
 public:
  // A follower that takes nothing for so long is hung: it is tried again. Installing the last part
  // is within it.
  static constexpr Milliseconds default_patience{30000};

  // `way`: without a channel where there is no such node. While `awaited` says that somebody waits
  // for an entry, snapshots leave room for that.
  SnapshotSender(storage::Database& database, std::function<Calls::Way(NodeId)> way,
                 std::function<bool()> awaited, Milliseconds patience = default_patience);
  ~SnapshotSender();
  void stop();

  void send(SnapshotJob job);  // any thread

 private:
  using Job = SnapshotJob;

  // A replica has all that lives up to `index`, since a stream brought it.
  struct Installed {
    raft::Index index;
    int refusals = 0;
    std::chrono::steady_clock::time_point at;
  };

  // To one node; lasts as long as this object.
  struct Sender {
    std::deque<Job> jobs;
    std::map<std::pair<GroupId, raft::MemberId>, Installed> installed;  // the thread's own
    grpc::ClientContext* context = nullptr;                             // of the stream under way
    std::chrono::steady_clock::time_point progress;
    std::thread thread;
  };

  void run(Sender& sender);
  void watch();
  std::optional<raft::Index> stream(Sender& sender, const Job& job);
  static proto::SnapshotPart head_of(const Job& job, const raft::SnapshotMeta& meta,
                                     raft::Index after);
  void wait_until(SnapshotPace::Time time);
  bool begin(Sender& sender, grpc::ClientContext& context, const Metadata& metadata);
  void note_progress(Sender& sender);

  storage::Database& database_;
  const std::function<Calls::Way(NodeId)> way_;
  const std::function<bool()> awaited_;
  const Milliseconds patience_;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::map<NodeId, std::unique_ptr<Sender>> senders_;
  bool stopping_ = false;
  std::thread watcher_;
};

}  // namespace warren::peers
