// Snapshots: decides when one group writes a snapshot, and which of its entries may go then. Owned
// by its Group; as pure as the store.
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

namespace warren::raft_group {

struct SnapshotConfig {
  // A snapshot is due after four times as much log as the one before wrote, within these bounds:
  // often, so that consumed messages are deleted before the store writes them to a file.
  std::uint64_t log_bytes_min = 8u << 20;
  std::uint64_t log_bytes = 64u << 20;
  Milliseconds interval{30000};  // with anything settled
  // Served as log to slow followers, below a snapshot: of a group, and of all on one lane.
  std::uint64_t retain_bytes = 64u << 20;
  std::uint64_t retain_bytes_in_all = 512u << 20;
  // After a snapshot, followers that are not away have all that it covers.
  Milliseconds follower_patience{5000};
};

// Who may still want the log.
struct LogReaders {
  bool leads = false;
  std::vector<raft::MemberProgress> followers;
  std::size_t groups = 1;  // that share SnapshotConfig::retain_bytes_in_all
};

class Snapshots {
 public:
  Snapshots(raft::GroupId group, const SnapshotConfig& config, GroupStore& store, Replica& replica,
            std::function<LogReaders()> readers, BootTime now);

  // Fills the replica from the durable snapshot, which is that one. An error: it is damaged.
  Result<void> restore(const raft::SnapshotMeta& meta);
  void on_entry(const raft::Entry& entry);  // that the replica has just applied
  IndexRanges& dead() { return unnamed_.by_state; }
  void on_settled() { last_.settled_since = true; }
  // REQUIRES: the replica has heard of all that it applied.
  void tick(const raft::Status& status, BootTime now);
  bool writing() const { return last_.writing; }
  raft::Index index() const { return last_.index; }  // of the newest; 0: there is none

 private:
  bool is_due(BootTime now) const;
  void write(const raft::Configuration& members, BootTime now);
  void write_parts(const raft::SnapshotMeta& meta, std::vector<StatePart> parts);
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
  std::uint64_t log_bytes_ = 0;  // applied by this process
  struct {
    raft::Index index;
    std::uint64_t log_bytes = 0;
    std::uint64_t octets = 0;  // that it wrote
    BootTime at{};
    bool writing = false;
    bool settled_since = false;
    bool log_is_due = false;  // to be compacted once more
  } last_;                    // the durable snapshot, or the one being written
  struct {
    IndexRanges by_state, by_written, by_durable;
  } unnamed_;
  std::deque<std::pair<std::uint64_t, std::uint64_t>> checkpoints_;  // snapshot index, log_bytes_
};

}  // namespace warren::raft_group
