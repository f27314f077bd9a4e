// FailingReplicas: the fault in which a bug keeps some or all replicas of a group from applying an
// entry or loading their snapshot, until a corrected build is installed.
#pragma once

#include <vector>

#include "tests/simulation/cluster.h"

namespace warren::simulation {

class FailingReplicas {
 public:
  explicit FailingReplicas(Cluster& cluster) : cluster_(cluster), world_(cluster.world) {}

  // Strikes once, beside the other faults and the load.
  void strike_soon();
  // Checks that a working replica repairs the others, and then installs the corrected build.
  // REQUIRES: no other fault is active.
  void finish();
  // Gives a group up while nodes crash, and compares its replicas. The other checkers cannot follow
  // that, so it must come last.
  void give_up();

 private:
  void strike();
  void restart(NodeId node);
  const raft_group::Group* replica_on(NodeId node);
  std::vector<NodeId> suspended_nodes();
  bool has_working_voter();

  Cluster& cluster_;
  World& world_;
  GroupId group_;
};

}  // namespace warren::simulation
