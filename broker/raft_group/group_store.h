// GroupStore: what a GroupSet needs of storage: the log port, which entries may go, snapshots. A
// port: DiskGroupStore (disk_group_store.h) in production, memory in tests. One a reactor.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/result.h"
#include "broker/raft_group/group_state.h"
#include "broker/raft_group/group_time.h"
#include "raft/ports.h"
#include "storage/read_pool.h"
#include "storage/snapshot_store.h"

namespace warren::raft_group {

struct EntryRange {
  raft::Index first;
  raft::Index last;
};

// Gets entries off the reactor, and decodes them there. What it returns runs on the reactor.
using EntryReader = std::function<std::function<void()>(std::vector<storage::ReadEntry>)>;

// Runs off the reactor. What it returns runs on the reactor.
using BackgroundJob = std::function<std::function<void()>()>;

// The live entries that leaders have sent ahead of a snapshot.
struct StagedEntries {
  raft::Index through;
  std::optional<std::uint64_t> cluster_id;  // the sender's; 0.5.0 names none
  std::uint64_t bytes = 0;
};

// A durable snapshot as of one moment. It keeps disk space until it is destroyed. Any one thread.
class StoredSnapshot {
 public:
  virtual ~StoredSnapshot() = default;
  virtual const raft::SnapshotMeta& meta() const = 0;
  // The next parts in the order of their keys; none after the last. An error: damaged.
  virtual Result<std::vector<storage::SnapshotPart>> next_parts(std::size_t max_bytes) = 0;
};

class GroupStore {
 public:
  virtual ~GroupStore() = default;
  virtual raft::LogStore& log() = 0;

  virtual void create(raft::GroupId group, raft::MemberId self, bool abstain) = 0;
  virtual void remove(raft::GroupId group) = 0;
  virtual void clear_abstain(raft::GroupId group) = 0;
  // Soon durable. Nothing: none was kept since the replica was created.
  virtual void keep_time(raft::GroupId group, const KeptTime& time) = 0;
  virtual std::optional<KeptTime> kept_time(raft::GroupId group) const = 0;
  // Soon durable. A restart then applies the log up to this index, even without a leader.
  virtual void keep_commit(raft::GroupId, raft::Index) {}

  // The contiguous log starts at `first` from now on. REQUIRES: a durable snapshot covers first
  // - 1.
  virtual void compact(raft::GroupId group, raft::Index first) = 0;
  virtual raft::Index first(raft::GroupId group) const = 0;
  // REQUIRES: below the contiguous log and named by no durable snapshot.
  virtual void delete_entries(raft::GroupId group, const std::vector<EntryRange>& ranges) = 0;
  // The entries' data may be lent: see storage::ReadEntry.
  virtual void read_entries(raft::GroupId group, std::vector<raft::Index> indexes,
                            EntryReader reader) = 0;
  // Treats an entry as damaged, because `reader` could not decode it. `reader` is called again with
  // another replica's copy, or with an error if there is none.
  virtual void repair_entry(raft::GroupId, raft::Index, const EntryReader& /*reader*/) {}
  // Reads these entries in order, at least one, and stops after the one that reaches `max_bytes`.
  // Unlike read_entries(), it calls `reader` once, and passes absent and damaged entries too.
  virtual void scan_entries(raft::GroupId group, const std::vector<raft::Index>& indexes,
                            std::size_t /*max_bytes*/, EntryReader reader) {
    read_entries(group, indexes, std::move(reader));
  }
  // For long work that no client waits for.
  virtual void run_in_background(raft::GroupId group, BackgroundJob job) {
    read_entries(group, {}, [job = std::move(job)](const auto&) { return job(); });
  }
  virtual bool is_short_of_space() const { return false; }
  // How long the node's oldest read of the disk has made no progress, on any thread.
  virtual BootTime read_age() const { return {}; }

  // `done` comes on the reactor once the snapshot is the durable one. One at a time for a group.
  virtual void write_snapshot(raft::GroupId group, const raft::SnapshotMeta& meta,
                              std::vector<StatePart> parts, std::function<void()> done) = 0;
  // True, once for each request: stored parts may be damaged, so the caller must write a snapshot
  // with all parts now.
  virtual bool take_rewrite_request(raft::GroupId) { return false; }
  // visit(key, octets) for each part of the durable snapshot, in order of key. An error: damaged.
  // A background job may call this and part_reader().
  virtual Result<void> load_snapshot(
      raft::GroupId group,
      const std::function<Result<void>(const std::string&, const std::string&)>& visit) = 0;
  // Returns null if the group has no durable snapshot.
  virtual std::unique_ptr<StoredSnapshot> open_snapshot(raft::GroupId) { return nullptr; }
  // The keys of the durable snapshot, even if its parts are damaged.
  virtual std::set<std::string> part_keys(raft::GroupId) { return {}; }
  // Returns null if this store cannot read single parts.
  virtual PartReader part_reader(raft::GroupId) { return nullptr; }

  // The store discards them itself when the log is written, and when the replica abstains.
  virtual std::optional<StagedEntries> staged(raft::GroupId) const { return std::nullopt; }
  virtual void discard_staged(raft::GroupId) {}

  // The replica abstains after a restart too, until clear_abstain.
  virtual void set_abstain(raft::GroupId group) = 0;
};

}  // namespace warren::raft_group
