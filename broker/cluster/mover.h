// Mover: decides which replicas one lane makes, and moves the members and the lead of the groups
// that it leads, one safe step at a time (membership.h). Owned by its Lane.
#pragma once

#include "broker/catalog/snapshot.h"
#include "broker/cluster/lane_config.h"
#include "broker/raft_group/group_set.h"
#include "broker/runtime/scheduler.h"

namespace warren::cluster {

class Mover {
 public:
  Mover(const LaneConfig& config, raft_group::GroupSet& groups)
      : config_(config), groups_(groups) {}

  // Those that the catalog places here, and that are not here yet.
  void create_replicas(const catalog::Snapshot& catalog, BootTime now);
  // `done`: the lane leads nothing that another node could lead, or the deadline has passed.
  void hand_over(runtime::Task done, BootTime deadline);
  void tick(const catalog::Snapshot& catalog, BootTime now);
  bool rests() const { return !handed_over_; }

 private:
  void move_members(const catalog::GroupInfo& wanted);
  bool transfer_all();

  const LaneConfig& config_;
  raft_group::GroupSet& groups_;
  BootTime next_step_{};
  runtime::Task handed_over_;
  BootTime deadline_{};
};

}  // namespace warren::cluster
