// SnapshotSource: what the transfer of a snapshot to one follower asks of the leader's replica. On
// the group's reactor.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "raft/types.h"
#include "storage/index_runs.h"

namespace warren::peers {

class SnapshotSource {
 public:
  struct Start {
    raft::Index held;  // the follower has all live entries up to here
    // Set if the follower stages entries. A follower of 0.5.0 takes them only after the state.
    std::optional<std::uint64_t> cluster_id;
    bool state_only = false;  // it has all entries, or refuses the snapshot
  };
  struct Window {
    storage::IndexRuns entries;
    raft::Index through;
  };

  virtual ~SnapshotSource() = default;
  // Nothing while the follower does not answer heartbeats.
  virtual std::optional<Start> start() = 0;
  // At least the entries above `after` that the durable snapshot or any later one names. The window
  // ends at `limit`, or earlier if they are many. REQUIRES: after < limit.
  virtual Window list(raft::Index after, raft::Index limit) = 0;
  // Those of `absent` that the state still names. Committed entries have settled the others.
  virtual storage::IndexRuns required(const storage::IndexRuns& absent) = 0;
  // Asks for a snapshot that includes `index`.
  virtual void provide(raft::Index index) = 0;
  // Keeps the log after the durable snapshot until the follower has caught up.
  virtual void keep_log() = 0;
};

// Any thread. Runs a function on the group's reactor. Its argument is null if the replica is gone,
// no longer leads, or may have a wrong state.
using WithSnapshotSource = std::function<void(std::function<void(SnapshotSource*)>)>;

}  // namespace warren::peers
