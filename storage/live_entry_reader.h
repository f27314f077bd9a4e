// LiveEntryReader: reads the entries of a group that a follower needs with a snapshot. It pins
// nothing, so a long transfer keeps no space, and an entry that is deleted meanwhile is absent. Any
// one thread that may block, except those of the ReadPool.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "raft/types.h"
#include "storage/database.h"
#include "storage/index_runs.h"
#include "storage/keys.h"
#include "storage/read_pool.h"

namespace warren::storage {

class RecordFilter;

class LiveEntryReader {
 public:
  struct Batch {
    std::vector<raft::Entry> entries;
    IndexRuns absent;
    raft::Index through;  // each wanted entry up to here is in one of the two lists
    // Set if the next wanted entry is unreadable, which has been reported (damage_reports.h).
    std::string error;
  };

  LiveEntryReader(Database& database, ReadPool& pool, raft::GroupId group);
  ~LiveEntryReader();
  LiveEntryReader(const LiveEntryReader&) = delete;
  LiveEntryReader& operator=(const LiveEntryReader&) = delete;

  // The index of the durable snapshot. Nothing if there is none, or if the replica was given up or
  // replaced since this object was made. What was read before such a change is valid.
  std::optional<raft::Index> snapshot_index() const;
  // Reads the next of the `wanted` entries above `after`. REQUIRES: there is one.
  Batch read(const IndexRuns& wanted, raft::Index after, std::size_t max_bytes);
  // A counter of how much the group has grown by what only snapshots carry.
  std::uint64_t retained_bytes() const;

 private:
  std::string state(StateTag tag) const;
  void read_ahead(const IndexRuns& wanted, raft::Index after);
  void report_unreadable(const IndexRuns& wanted, ReadEntry unreadable) const;
  raft::Index end_of_gap(raft::Index absent, raft::Index limit) const;

  Database& database_;
  ReadPool& pool_;
  const raft::GroupId group_;
  RecordFilter* const filter_;
  const std::string member_;
  const std::optional<SnapshotRecord> snapshot_;  // when this object was made
  const std::vector<InstalledRange> installed_;
  std::deque<ReadEntry> ahead_;
  std::size_t reads_at_once_ = 1;
};

}  // namespace warren::storage
