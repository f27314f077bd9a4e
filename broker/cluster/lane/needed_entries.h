// Which log entries a replica must have, according to its state. A scan of the store cannot tell
// that, because it does not see an entry that is missing. On the group's lane.
#pragma once

#include <memory>

#include "broker/cluster/lane/lane.h"
#include "broker/queue_group/queue_state.h"
#include "storage/index_runs.h"
#include "storage/snapshot_store.h"

namespace warren::cluster {

// Up to this index, a forced recovery may have left the state naming entries that no replica has.
raft::Index may_lack_through(Lane& lane, GroupId id);

// Finds the entries that a queue group's snapshot names, before that snapshot is installed. Only a
// sender of 0.5.0 needs this check: it leaves out entries that damage hides.
class SnapshotNeeds {
 public:
  explicit SnapshotNeeds(Lane& lane);
  void add(const storage::SnapshotPart& part);  // in the order of their keys
  // Call it once, after the last part, on any thread. It frees the decoded state. The result is
  // empty if a part is malformed, which loading the snapshot reports.
  storage::IndexRuns take(raft::Index through);

 private:
  std::unique_ptr<queue_group::QueueState> state_;  // without the rows of pages
};

}  // namespace warren::cluster
