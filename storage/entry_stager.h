// EntryStager: stores the live entries that a leader sends ahead of its snapshot. They are
// committed data, so a transfer can continue above them with another stream, with another leader,
// and after a restart. SnapshotInstall makes them the replica's. One for each stream, on the
// group's reactor.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <utility>

#include "raft/types.h"
#include "storage/database.h"
#include "storage/group_log.h"
#include "storage/index_runs.h"
#include "storage/keys.h"
#include "storage/part_stager.h"

namespace warren::storage {

class EntryStager {
 public:
  // Without `cluster_id`, the entries do not survive a restart.
  EntryStager(GroupLog& log, raft::GroupId group, std::optional<std::uint64_t> cluster_id);

  // `entries` are all live ones up to `through` that the replica lacks, and maybe some that it has.
  // Those up to `applied` are its own.
  void put(raft::Index applied, std::span<const raft::Entry> entries, raft::Index through);
  // Deletes the staged ones among these entries, which no snapshot needs any more.
  void drop(const IndexRuns& settled);
  // Calls `then` on the reactor, maybe at once, when the disk has caught up so far that more may be
  // put. It is called even if this object is dropped. One at a time.
  void when_room(std::function<void()> then) { stager_.when_room(std::move(then)); }

 private:
  GroupLog& log_;
  const raft::GroupId group_;
  const std::optional<std::uint64_t> cluster_id_;
  PartStager stager_;
};

// Deletes the staged entries and their record. `last` is the end of the group's log.
void delete_staged(const Database& database, raft::GroupId group, const Staged& staged,
                   raft::Index last, rocksdb::WriteBatch& batch);

}  // namespace warren::storage
