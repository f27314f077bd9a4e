// SnapshotInstalls: receives the snapshots that leaders on other nodes send, and installs each on
// its group's lane. Several leaders may send at once without knowing of each other, so while
// clients are active one rate limit applies here to all streams together. Owned by the node. Any
// thread.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "broker/cluster/lane/lanes.h"
#include "broker/peers/snapshot_pace.h"
#include "broker/peers/snapshot_receiver.h"
#include "broker/runtime/timer.h"
#include "proto/raft.pb.h"
#include "raft/types.h"
#include "storage/entry_stager.h"
#include "storage/group_log.h"
#include "storage/index_runs.h"
#include "storage/snapshot_store.h"

namespace warren::cluster {

class SnapshotNeeds;

// Stages the entries of one stream, and installs its snapshot. Lives on the group's lane.
class PendingInstall {
 public:
  using Taken = std::function<void(bool)>;

  struct Refusal {
    raft::Term term;  // identifies the leader that sent the snapshot
    storage::IndexRuns missing;
  };
  using Refusals = std::map<GroupId, Refusal>;  // the last one of each group of a lane

  PendingInstall(Lane& lane, storage::GroupLog& log, Refusals& refusals);
  ~PendingInstall();
  Lane& lane() { return lane_; }

  // `done(true)` means that the part was accepted and, if it was the last, that the snapshot is
  // installed. It is called once the disk has caught up with earlier parts, so that the sender
  // waits for the disk and no further parts are buffered.
  void take(proto::SnapshotPart part, Taken done);
  // Calls `done` at `time`, which lets the sender continue.
  void pause_until(peers::SnapshotPace::Time time, Taken done);

 private:
  raft_group::Group* find_group(const proto::SnapshotPart& part);
  void stage(proto::SnapshotPart& part, raft::Index applied, raft::Index through);
  bool begin(const proto::SnapshotPart& part);
  bool put(proto::SnapshotPart& part);
  bool has_lost_entries();
  bool is_complete(raft::Term term, storage::IndexRuns missing);
  void check_and_commit(raft::Term term, Taken done);
  void commit(Taken done);

  Lane& lane_;
  storage::GroupLog& log_;
  Refusals& refusals_;
  GroupId group_;
  raft::SnapshotMeta meta_;
  raft::Index applied_;  // when the install began
  bool had_entries_ = false;
  std::optional<storage::EntryStager> stager_;
  std::unique_ptr<storage::SnapshotInstall> install_;
  // For a sender that does not stage its entries first.
  std::shared_ptr<SnapshotNeeds> needs_;
  storage::IndexRuns present_;
  runtime::Timer pause_;
};

class SnapshotInstalls final : public peers::SnapshotReceiver {
 public:
  // The lanes and their logs must outlive this object.
  SnapshotInstalls(Lanes& lanes, std::vector<storage::GroupLog*> logs)
      : lanes_(lanes), logs_(std::move(logs)), refusals_(logs_.size()) {}

  void take(std::uint64_t stream, proto::SnapshotPart part, PendingInstall::Taken done) override;
  void end(std::uint64_t stream) override;
  std::uint64_t bytes() const { return bytes_.load(); }  // received over all streams
  void set_rate(std::uint64_t bytes_per_second);

 private:
  Lanes& lanes_;
  const std::vector<storage::GroupLog*> logs_;
  std::vector<PendingInstall::Refusals> refusals_;  // each used on its lane only
  std::mutex mutex_;
  std::map<std::uint64_t, std::shared_ptr<PendingInstall>> installs_;  // each used on its lane only
  peers::SnapshotPace pace_;
  std::atomic<std::uint64_t> bytes_{0};
};

}  // namespace warren::cluster
