// ReplayTarget: what a replay fills with the groups of an archive. Calls for different groups
// interleave. For one group they come in this order: put_parts, put_stored, commit_state, append.
// A young group has no state, and its log begins with entry 1. The calls may block.
#pragma once

#include <vector>

#include "raft/types.h"
#include "storage/snapshot_store.h"

namespace warren::archive {

class ReplayTarget {
 public:
  virtual ~ReplayTarget() = default;

  // Parts of the group's state, in the order of their keys.
  virtual void put_parts(raft::GroupId group, std::vector<storage::SnapshotPart> parts) = 0;
  // Entries up to the state's index, in order. They include all that the state names.
  virtual void put_stored(raft::GroupId group, std::vector<raft::Entry> entries) = 0;
  virtual void commit_state(raft::GroupId group, const raft::SnapshotMeta& meta) = 0;
  // The next committed entries of the contiguous log, at least one.
  virtual void append(raft::GroupId group, std::vector<raft::Entry> entries) = 0;
};

// The empty store of a new node. It must give each group a hard state with the term and the index
// of the last entry, or of the state if none follows.
class RestoreTarget : public ReplayTarget {
 public:
  // Precedes all other calls for the group.
  virtual void create(raft::GroupId group, raft::MemberId self) = 0;
};

}  // namespace warren::archive
