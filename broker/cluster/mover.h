// Mover: decides which replicas one lane has, and moves the members and the lead of the groups that
// it leads, one safe step at a time (membership.h). Owned by its Lane. Design §1 ("Moving").
#pragma once

#include <functional>
#include <map>

#include "broker/cluster/lane_config.h"
#include "broker/cluster/leader_path.h"
#include "broker/cluster/standing.h"
#include "broker/runtime/scheduler.h"

namespace warren::cluster {

class Mover {
 public:
  // All outlive it.
  struct Parts {
    raft_group::GroupSet& groups;
    const Leaders& leaders;  // has the lane's catalog
    const Standing& standing;
    const std::function<void(catalog::SettleGroup)>& on_settled;
  };

  Mover(const LaneConfig& config, Parts parts) : config_(config), with_(parts) {}

  // Before its first life a node replays old catalogs, which name replicas that it has deleted.
  void begin_life(BootTime now);
  void on_placement(BootTime now);
  // `done`: the lane leads nothing that another node could lead, or the deadline has passed.
  void hand_over(runtime::Task done, BootTime deadline);
  void tick(BootTime now);
  bool rests() const { return !handed_over_ && !stepping_; }

 private:
  using Progress = std::vector<raft::MemberProgress>;
  // One term of leading one group.
  struct Lead {
    raft::Term term;
    BootTime since{};
    raft::Index at_last_look, at_round, at_last_round;  // the commit index
    BootTime round_ends{};
    BootTime heir_fit_since = never;  // the member that is meant to lead
    BootTime report_at{};
  };

  const catalog::Snapshot& catalog() const { return *with_.leaders.catalog; }
  void keep_replica(const catalog::GroupInfo& info, BootTime now);
  bool steer(const catalog::GroupInfo& info, BootTime now);
  void move_members(const catalog::GroupInfo& info, const raft::Status& status, Lead& lead,
                    BootTime now);
  bool move_lead(const catalog::GroupInfo& info, Lead& lead, BootTime now);
  bool transfer_all();
  Progress progress_of(GroupId group) const;
  bool wants_lead(NodeId node) const;

  const LaneConfig& config_;
  const Parts with_;
  bool lives_ = false;
  bool stepping_ = false;  // the next step follows as soon as the last is committed
  std::map<GroupId, Lead> leads_;
  BootTime next_look_{}, next_transfer_{};
  CatalogIndex urged_;
  BootTime urged_until_{};
  runtime::Task handed_over_;
  BootTime deadline_{};
};

}  // namespace warren::cluster
