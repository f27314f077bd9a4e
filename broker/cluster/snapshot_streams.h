// SnapshotStreams: sends this node's durable snapshots to followers that fell behind, one at a time
// to each node, on a thread for each, so that one that hangs holds up nobody else. The entries that
// a stream needs are pinned by its reader. The other end: snapshot_intakes.h. Architecture §6.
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

#include "broker/base/ids.h"
#include "broker/catalog/levels.h"
#include "broker/cluster/lane.h"
#include "broker/cluster/old_data_pace.h"
#include "broker/cluster/snapshot_pace.h"
#include "broker/peers/peers.h"
#include "proto/raft.pb.h"
#include "raft/types.h"
#include "storage/group_log.h"
#include "storage/snapshot_store.h"

namespace warren::cluster {

class SnapshotStreams {
 public:
  // `index`: the snapshot's.
  using Sent = std::function<void(raft::Index index, bool ok)>;
  // A follower that takes nothing for so long is hung, and what its stream pins is let go: it is
  // tried again. Installing the last part is within it.
  static constexpr Milliseconds default_patience{30000};

  // While somebody waits for an entry, by `awaiting`, snapshots leave room for that; null: always.
  SnapshotStreams(storage::Database& database, const SnapshotPaths& paths,
                  std::shared_ptr<const AwaitingLanes> awaiting = nullptr,
                  Milliseconds patience = default_patience);
  ~SnapshotStreams();
  void stop();

  // Any thread. `level`: the cluster's. `sent` comes on a sending thread.
  void send(GroupId group, raft::Term term, catalog::Level level, raft::MemberId to, Sent sent);

 private:
  struct Job {
    GroupId group;
    raft::Term term;
    catalog::Level level;
    raft::MemberId to;
    Sent sent;
  };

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
  bool begin(Sender& sender, grpc::ClientContext& context);
  void note_progress(Sender& sender);

  storage::Database& database_;
  const SnapshotPaths& paths_;
  const std::shared_ptr<const AwaitingLanes> awaiting_;
  const Milliseconds patience_;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::map<NodeId, std::unique_ptr<Sender>> senders_;
  bool stopping_ = false;
  std::thread watcher_;
};

}  // namespace warren::cluster
