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
#include <thread>

#include "broker/peers/grpc/calls.h"
#include "broker/peers/snapshot_pace.h"
#include "broker/peers/wire.h"
#include "proto/raft.pb.h"
#include "storage/database.h"
#include "storage/index_runs.h"

namespace warren::storage {
class SnapshotReader;
}

namespace warren::peers {

class SnapshotSender {
 public:
  // A follower that accepts nothing for this long counts as hung, and the transfer is retried.
  // Installing the last part must also fit within this time.
  static constexpr Milliseconds default_patience{30000};

  // `way` returns no channel for an unknown node. Snapshots are throttled while `awaited` reports
  // that a client is waiting for an entry.
  SnapshotSender(storage::Database& database, std::function<Calls::Way(NodeId)> way,
                 std::function<bool()> awaited, Milliseconds patience = default_patience);
  ~SnapshotSender();
  void stop();

  void send(SnapshotJob job);  // any thread

 private:
  using Job = SnapshotJob;
  using Write = std::function<bool(proto::SnapshotPart)>;

  // Records that an earlier stream gave a replica all live entries up to `index`.
  struct Installed {
    raft::Index index;
    int refusals = 0;
    std::chrono::steady_clock::time_point at;
  };

  // Sends to one node. Lives as long as the SnapshotSender.
  struct Sender {
    std::string node_name;
    std::deque<Job> jobs;
    std::map<std::pair<GroupId, raft::MemberId>, Installed> installed;  // only `thread` uses it
    // Entries that have ended a stream, and were not repaired. Only `thread` uses it.
    std::map<GroupId, raft::Index> unreadable;
    grpc::ClientContext* context = nullptr;  // of the stream in progress
    std::chrono::steady_clock::time_point progress;
    std::thread thread;
  };

  void run(Sender& sender);
  void watch();
  std::optional<raft::Index> stream(Sender& sender, const Job& job);
  std::unique_ptr<storage::SnapshotReader> open_reader(Sender& sender, const Job& job);
  bool is_still_unreadable(Sender& sender, const Job& job);
  std::optional<storage::IndexRuns> list(const Job& job, EntryList which);
  bool write_entries(Sender& sender, storage::SnapshotReader& reader, raft::Index after,
                     const Write& write);
  bool write_settled(Sender& sender, const Job& job, const storage::IndexRuns& absent,
                     const Write& write);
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
