// Reads what the archive needs from a replica: runs of committed entries, and states. Call these on
// the group's reactor. `done` runs on any thread.
#pragma once

#include <cstdint>
#include <memory>

#include "broker/archive/format/objects.h"
#include "broker/bucket/bucket.h"
#include "broker/cluster/lane/lane.h"

namespace warren::archive {

struct RunOrder {
  GroupId group;
  raft::Index after, through;
  bool only_live = false;  // for a base
  std::size_t max_bytes = 0;
};
struct ReadRun {
  Payload payload;
  RunHead head;
  raft::Term term;               // of the entry `head.through`; 0 if that is unknown
  std::uint64_t live_bytes = 0;  // of the whole group
  raft::Index reset_at{};        // its last entry that gives the group up; 0 if it has none
  bool lacks_space = false;      // as in proto::UploadedEntries
};

// Reads the next run, which may end early. Where the contiguous log does not reach, the run has
// only live entries, and may go beyond `order.through`. REQUIRES: order.after < order.through.
void read_run(cluster::Lane& lane, const RunOrder& order, const bucket::Finished<ReadRun>& done);

// Returns null if the durable snapshot does not include `least` yet, and asks for one that does.
using OpenState = std::shared_ptr<raft_group::StoredSnapshot>;
Result<OpenState> open_state(cluster::Lane& lane, GroupId group, raft::Index least);
// The payload is empty after the last part.
void read_state(cluster::Lane& lane, GroupId group, const OpenState& state, std::size_t max_bytes,
                const bucket::Finished<Payload>& done);

}  // namespace warren::archive
