// DiskFaults: disks that lose what they have acknowledged. A copy of one node's disks is put back
// later, like a restored VM snapshot or a truncated log. One node at a time, and only where Warren
// promises to notice: the node's sync mark shows it, or every other node remembers a later position
// of its store.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tests/simulation/cluster.h"

namespace warren::simulation {

// Whether some node remembers writes that another has lost, and has yet to tell it so. No new node
// may start meanwhile: it remembers nothing, so the restored node would take part undetected.
bool has_unreported_restore(Cluster& cluster);

class DiskFaults {
 public:
  explicit DiskFaults(Cluster& cluster) : cluster_(cluster), world_(cluster.world) {}

  // Takes a copy, or puts the copy back if the time is right.
  void step();

  // Scenarios. REQUIRES: a healthy cluster of three nodes, which keeps writing. They leave nodes
  // down.
  void truncate_log();
  // Only the restored node and one that has missed the latest writes are up.
  void restore_beside_lagging_node();
  // One peer has missed the restored node's last restart.
  void restore_with_different_witnesses();
  // The node crashes after it has noticed its rollback, and before it has synced that.
  void crash_after_rollback();

  // Empty: every replica has caught up with its group, its leader knows so, and none abstains.
  std::string unhealed();

 private:
  struct Copy {
    NodeId node;
    std::vector<Disk> disks;
    SimHistory::Records history;
  };

  Copy take_copy();
  // Returns a copy once all other nodes would notice its restore.
  std::optional<Copy> take_outdated_copy();
  NodeId next_node(NodeId node) const { return NodeId(node.value % cluster_.size() + 1); }
  void wait(Milliseconds period) { world_.run_until(world_.now() + period); }
  bool await_rollback(NodeId node);
  bool all_others_can_tell(const Copy& copy);
  void put_back(Copy copy, bool truncates);

  Cluster& cluster_;
  World& world_;
  std::optional<Copy> copy_;
  bool done_ = false;
};

}  // namespace warren::simulation
