// CatchUpChecker: a follower gets everything that its snapshot needs, gets it once, and then
// continues from the leader's log. One for a run.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "broker/peers/wire.h"
#include "broker/raft_group/replica.h"
#include "tests/simulation/sim_store.h"

namespace warren::simulation {

class Cluster;

class CatchUpChecker {
 public:
  explicit CatchUpChecker(Cluster& cluster) : cluster_(cluster) {}

  // From any replica that applies entries.
  void on_committed(GroupId group, const raft::Entry& entry);
  void on_settled(GroupId group, EntryIndex entry) { settled_.emplace(group, entry); }

  // A leader starts to stage the entries above `held`.
  void on_transfer(const peers::SnapshotJob& job, raft::Index held);
  // The follower has confirmed the snapshot, whose log the leader has kept since `kept_since`.
  void on_transferred(NodeId leader, const peers::SnapshotJob& job, raft::Index snapshot,
                      BootTime kept_since);
  // The entries are about to be installed with a snapshot from a leader of that cluster.
  void on_commit(NodeId node, GroupId group, const StagedOnDisk& staged, raft::Index snapshot,
                 std::optional<std::uint64_t> cluster_id);
  void on_installed(NodeId node, GroupId group, const raft_group::Replica& replica,
                    const GroupDisk& disk);
  // Describes what a replica still keeps for catching up. Empty if there is nothing.
  std::string leftover();

 private:
  struct Transfer {
    raft::Term term;
    // Set if the transfer ended while nothing went wrong.
    std::optional<BootTime> installed_at;
  };

  void check_resumed(const peers::SnapshotJob& job, const StagedOnDisk& staged, raft::Index held);

  Cluster& cluster_;
  std::map<std::pair<GroupId, raft::Index>, raft::Entry> committed_;
  std::set<std::pair<GroupId, EntryIndex>> settled_;
  std::map<std::pair<GroupId, raft::MemberId>, Transfer> last_transfers_;
};

}  // namespace warren::simulation
