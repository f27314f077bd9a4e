// Snapshots: decides when a group writes a snapshot, and which of its entries can then be deleted.
// Owned by its Group; pure if the store is.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <utility>
#include <vector>

#include "broker/raft_group/group_store.h"
#include "broker/raft_group/index_ranges.h"
#include "broker/raft_group/replica.h"
#include "raft/ready.h"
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
  // This long after a snapshot, reachable followers are assumed to have all entries that it covers.
  Milliseconds follower_patience{5000};
};

// The members that may still need the log.
struct LogReaders {
  bool leads = false;
  std::vector<raft::MemberProgress> followers;
  std::size_t groups = 1;  // how many groups share SnapshotConfig::retain_bytes_in_all
};

class Snapshots {
 public:
  Snapshots(raft::GroupId group, const SnapshotConfig& config, GroupStore& store, Replica& replica,
            std::function<LogReaders()> readers, BootTime now);

  // Loads the durable snapshot, which `meta` describes, into the replica. Fails if it is damaged.
  Result<void> restore(const raft::SnapshotMeta& meta);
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
  // The entries that the state names. It takes time in proportion to their number.
  storage::IndexRuns named_entries() const;
  // At least the entries that the durable snapshot or any later one names.
  storage::IndexRuns snapshot_entries() const;

 private:
  bool is_due(BootTime now) const;
  void write(const raft::Configuration& members, bool all_parts, BootTime now);
  void write_parts(const raft::SnapshotMeta& meta, std::vector<StatePart> parts);
  void delete_stored_parts(std::vector<StatePart>& parts) const;
  void on_durable();
  void compact_quiet_log();
  void compact();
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
  std::deque<std::pair<std::uint64_t, std::uint64_t>> checkpoints_;  // snapshot index, log_bytes_
};

}  // namespace warren::raft_group
