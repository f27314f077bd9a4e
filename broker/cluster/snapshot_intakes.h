// SnapshotIntakes: the snapshots that other nodes' leaders send to this one, each installed on its
// group's lane. Several leaders may send at once, and none knows of the others: beside clients all
// together keep to one pace here. Owned by the node. Any thread.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>

#include "broker/cluster/lanes.h"
#include "broker/peers/snapshot_pace.h"
#include "broker/peers/snapshot_taker.h"
#include "broker/runtime/timer.h"
#include "proto/raft.pb.h"
#include "raft/types.h"
#include "storage/group_log.h"
#include "storage/snapshot_store.h"

namespace warren::cluster {

// One stream's. Lives on the group's lane.
class SnapshotIntake {
 public:
  using Taken = std::function<void(bool)>;

  SnapshotIntake(Lane& lane, storage::GroupLog& log)
      : lane_(lane), log_(log), pause_(lane.reactor()) {}
  ~SnapshotIntake();
  Lane& lane() { return lane_; }

  // `done(true)`: taken (and installed, when it was the last part). Comes once the disk has caught
  // up with what came before, so that the sender waits for it, and no memory is needed for more.
  void take(proto::SnapshotPart part, Taken done);
  // The sender is told then that it may go on.
  void pause_until(peers::SnapshotPace::Time time, Taken done);

 private:
  bool begin(const proto::SnapshotPart& part);

  Lane& lane_;
  storage::GroupLog& log_;
  GroupId group_;
  raft::SnapshotMeta meta_;
  std::unique_ptr<storage::SnapshotInstall> install_;
  runtime::Timer pause_;
};

class SnapshotIntakes final : public peers::SnapshotTaker {
 public:
  // The lanes, and the log of each, outlive this.
  SnapshotIntakes(Lanes& lanes, std::vector<storage::GroupLog*> logs)
      : lanes_(lanes), logs_(std::move(logs)) {}

  void take(std::uint64_t stream, proto::SnapshotPart part, SnapshotIntake::Taken done) override;
  void end(std::uint64_t stream) override;
  std::uint64_t octets() const { return octets_.load(); }  // that have come, of all streams

 private:
  Lanes& lanes_;
  const std::vector<storage::GroupLog*> logs_;
  std::mutex mutex_;
  std::map<std::uint64_t, std::shared_ptr<SnapshotIntake>> intakes_;  // each used on its lane only
  peers::SnapshotPace pace_;
  std::atomic<std::uint64_t> octets_{0};
};

}  // namespace warren::cluster
