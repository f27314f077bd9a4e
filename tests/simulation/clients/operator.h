// Operator: lets nodes come and go and steers groups, at any moment and without waiting for the
// change before. It also does what a node's main thread would: joining, and stopping after a leave.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "broker/peers/queries.h"
#include "tests/simulation/cluster.h"

namespace warren::simulation {

class Operator {
 public:
  // With `restores_disk`, it loses no disk itself: a group of three survives only one such fault.
  Operator(Cluster& cluster, bool restores_disk);

  void change();
  // Adds a node if a group has fewer than three voters, and otherwise returns false.
  // REQUIRES: unfinished() is empty.
  bool add_redundancy();
  // REQUIRES: every group has three voters or more, and none of them is a lost disk.
  void replace_disk(NodeId node);
  // As replace_disk(), but old requests of the lost disk keep arriving while the new one registers.
  void contest_name(NodeId node);
  // Removes the last node, and makes it the catalog's leader before it has lost its vote.
  // REQUIRES: a healthy cluster of five nodes.
  void elect_removed_node();
  // Of a cluster at rest: a majority is lost for good, at a moment when the rest has all that is
  // committed. False: no such moment came.
  bool recover();
  void recover_during_transfer();
  // Empty: every group has the members and the leader that are wished, and no other copy is left.
  std::string unfinished();

 private:
  void look();
  void give(catalog::Command command);
  void ask_to_enrol(NodeId node, DiskId disk, const peers::Respond<peers::Register>& heard);
  void claim_name(NodeId node, DiskId disk);
  void repeat_lost_request(NodeId node, CatalogIndex assigned);
  NodeId any_node();
  bool may_shrink() const;
  bool may_lose_disk();
  void lose_disk(NodeId node);
  void join(NodeId node);
  void leave(NodeId node);
  void steer(catalog::Steering steering, const char* word);
  std::optional<catalog::Recover> order_for(const std::set<NodeId>& survivors);
  bool recover_with(const std::set<NodeId>& survivors);
  std::string unfinished(const catalog::GroupInfo& group);

  Cluster& cluster_;
  World& world_;
  const bool loses_disks_, keeps_three_voters_;
  catalog::Roster roster_;            // the newest that any node has had
  std::map<NodeId, DiskId> joining_;  // with an empty disk
  std::set<NodeId> told_to_leave_;
  DiskId last_disk_{100}, lost_disk_;
  bool contests_name_ = false;
};

}  // namespace warren::simulation
