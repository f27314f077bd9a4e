// ReplicaMover: decides which replicas one lane has. For the groups that the lane leads, it changes
// members and transfers leadership, one safe step at a time (membership.h). Owned by its Lane.
// Design §1 ("Moving").
#pragma once

#include <functional>
#include <map>
#include <utility>

#include "broker/cluster/lane/lane_config.h"
#include "broker/cluster/lane/leader_locator.h"
#include "broker/cluster/links/link_ranks.h"
#include "broker/cluster/membership/node_status.h"
#include "broker/runtime/scheduler.h"

namespace warren::cluster {

class ReplicaMover {
 public:
  // All parts must outlive the ReplicaMover.
  struct Parts {
    raft_group::GroupSet& groups;
    const Leaders& leaders;  // provides the lane's catalog
    const NodeStatus& node_status;
    const std::function<void(catalog::Command)>& define;  // without an answer
  };

  ReplicaMover(const LaneConfig& config, Parts parts) : config_(config), with_(parts) {}

  // Enables replica changes. Before its first incarnation a node replays old catalogs, which list
  // replicas that it has since deleted.
  void begin_incarnation(BootTime now);
  void on_placement(BootTime now);
  void set_link_ranks(LinkRanks ranks);
  // `done` runs once the lane leads no group that another node could lead, or at the deadline.
  // A group that comes back is not handed to the same member again.
  void hand_over(runtime::Task done, BootTime deadline);
  void tick(BootTime now);
  bool rests() const { return !handed_over_ && !stepping_; }

 private:
  using Progress = std::vector<raft::MemberProgress>;
  // State for one term as the leader of one group.
  struct Lead {
    raft::Term term;
    BootTime since{};
    raft::Index at_last_look, at_round, at_last_round;  // samples of the commit index
    BootTime round_ends{};
    BootTime preferred_fit_since = never;  // since when the preferred leader is eligible
    BootTime report_at{}, next_escape{};
    raft::MemberId heir{}, former_heir{};  // chosen to leave the group: in this term, and before
  };

  const catalog::Snapshot& catalog() const { return *with_.leaders.catalog; }
  void keep_replica(const catalog::GroupInfo& info, BootTime now);
  bool steer(const catalog::GroupInfo& info, BootTime now);
  void move_members(const catalog::GroupInfo& info, const raft::Status& status, Lead& lead,
                    BootTime now);
  bool move_lead(const catalog::GroupInfo& info, Lead& lead, BootTime now);
  bool escape_bad_links(const catalog::GroupInfo& info, const Progress& progress, Lead& lead,
                        BootTime now);
  bool transfer_all(BootTime now);
  Progress progress_of(GroupId group) const;
  bool wants_lead(NodeId node) const;

  const LaneConfig& config_;
  const Parts with_;
  bool has_incarnation_ = false;
  bool stepping_ = false;  // the next step follows as soon as the last is committed
  std::map<GroupId, Lead> leads_;
  LinkRanks link_ranks_;
  BootTime next_look_{}, next_transfer_{};
  CatalogIndex urged_;
  BootTime urged_until_{};
  runtime::Task handed_over_;
  // The members to which hand_over() has offered a group, with the term of the first offer.
  std::map<std::pair<raft::GroupId, raft::MemberId>, raft::Term> offers_;
  BootTime deadline_{};
};

}  // namespace warren::cluster
