// Snapshots: decides when a group writes a snapshot, and which of its entries can then be deleted.
// Owned by its Group; pure if the store is.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "broker/raft_group/group_store.h"
#include "broker/raft_group/index_ranges.h"
#include "broker/raft_group/kept_log.h"
#include "broker/raft_group/replica.h"
#include "storage/index_runs.h"

namespace warren::raft_group {

struct SnapshotConfig {
  // A snapshot is due once the log has grown by four times the size of the previous snapshot,
  // within these bounds. Snapshots are frequent so that consumed messages are deleted before the
  // store flushes them to a file.
  std::uint64_t log_bytes_min = 8u << 20;
  std::uint64_t log_bytes = 64u << 20;
  Milliseconds interval{30000};  // a snapshot is also due after this, if anything was settled
  // How much log is kept below a snapshot for slow followers: per group, and per lane.
  std::uint64_t retain_bytes = 64u << 20;
  std::uint64_t retain_bytes_in_all = 512u << 20;
  // For a member that the log still reaches, it is this much for each stored message if that is
  // more. Sending and loading a snapshot takes about as long as replaying so much log.
  std::uint64_t retain_bytes_per_message = 32;
  // The archive may lag this many times as far as a slow follower before it loses the log.
  std::uint64_t archive_factor = 16;
  std::size_t entries_at_once = 16384;  // that are listed or deleted in one turn
  // This long after a snapshot, reachable followers are assumed to have all entries that it covers.
  Milliseconds follower_patience{5000};
};

class Snapshots {
 public:
  Snapshots(raft::GroupId group, const SnapshotConfig& config, GroupStore& store, Replica& replica,
            std::function<LogReaders()> readers, BootTime now);

  // Loads the durable snapshot, which `meta` describes, into the replica. Fails if it is damaged.
  Result<void> restore(const raft::SnapshotMeta& meta);
  // The two halves of restore(). load() fills a state from Replica::make_state(), and may run in a
  // background job. adopt() returns the former state.
  Result<void> load(const raft::SnapshotMeta& meta, GroupState& state) const;
  std::unique_ptr<GroupState> adopt(const raft::SnapshotMeta& meta,
                                    std::unique_ptr<GroupState> state);
  // Empties the replica. It then needs no entry up to `through`, nor any part of its snapshot.
  void reset(raft::Index through);
  // True if the durable snapshot includes `index`. Otherwise one is written as soon as it can.
  bool provide(raft::Index index);
  void on_entry(const raft::Entry& entry);  // call after the replica has applied the entry
  IndexRanges& dead() { return unreferenced_.by_state; }
  void on_settled() { last_.settled_since = true; }
  // REQUIRES: Replica::on_applied has been called for all applied entries.
  void tick(const raft::Status& status, BootTime now);
  bool writing() const { return last_.writing; }
  raft::Index index() const { return last_.index; }  // of the newest snapshot; 0 if there is none
  std::uint64_t log_bytes_since() const { return log_bytes_ - last_.log_bytes; }
  // The first `most` entries above `after` that the state names.
  storage::IndexRuns named_entries(raft::Index after, std::size_t most) const;
  struct Window {
    storage::IndexRuns entries;
    raft::Index through;
  };
  // At least the entries above `after` that the durable snapshot or any later one names. The window
  // ends at `limit`, or earlier if they are many. REQUIRES: after < limit.
  Window snapshot_entries(raft::Index after, raft::Index limit) const;

  KeptLog& kept_log() { return kept_; }
  const KeptLog& kept_log() const { return kept_; }
  void on_leader_needs(raft::Index from) { last_.log_is_due |= kept_.on_leader_needs(from); }
  // The log after this entry is kept for the archive. Nothing: there is no archive.
  void on_archived(std::optional<raft::Index> archived);

 private:
  bool is_due(BootTime now) const;
  void write(const raft::Configuration& members, bool all_parts, BootTime now);
  void write_parts(const raft::SnapshotMeta& meta, std::vector<StatePart> parts);
  void delete_stored_parts(std::vector<StatePart>& parts) const;
  void on_durable();
  void compact(bool is_idle);
  void sweep();
  void delete_below_log();

  const raft::GroupId group_;
  const SnapshotConfig& config_;
  GroupStore& store_;
  Replica& replica_;
  const std::function<LogReaders()> readers_;

  raft::Term applied_term_;
  raft::Index wanted_;           // a snapshot is due until one includes it
  bool was_reset_ = false;       // since the last snapshot began
  std::uint64_t log_bytes_ = 0;  // total size of the entries that this process has applied
  struct {
    raft::Index index;
    std::uint64_t log_bytes = 0;
    std::uint64_t bytes = 0;  // the size written
    BootTime at{};
    bool writing = false;
    bool settled_since = false;
    bool log_is_due = false;  // the log is to be compacted once more
  } last_;                    // the durable snapshot, or the one being written
  struct {
    IndexRanges by_state, by_written, by_durable;
  } unreferenced_;
  KeptLog kept_;
  std::optional<raft::Index> archived_;
  BootTime compacted_at_{};  // when the log was last compacted without a snapshot
  struct {
    raft::Index done, end;
  } sweep_;  // looks for the entries that a loaded snapshot does not name
};

}  // namespace warren::raft_group
