// RestoredDisk: the store of a new node, as archive::restore() has filled it, and its comparison
// with the archived cluster.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "broker/archive/restore/restore.h"
#include "tests/simulation/archive/replayed_group.h"

namespace warren::simulation {

class RestoredDisk final : private archive::RestoreTarget {
 public:
  // The node has the name and the address that Process gives that id. Its wall clock is a day ahead
  // of the moment.
  static Result<RestoredDisk> make(bucket::Bucket& bucket, const archive::Moment& moment,
                                   NodeId name);

  // Describes the first difference from the source at the moment. Empty if there is none.
  // REQUIRES: the moment's positions are committed.
  std::string difference(const service::BackendConfig& config, const CommittedLogs& logs) const;

  const Disk& disk() const { return disk_; }
  const archive::Restored& restored() const { return restored_; }
  std::uint64_t wall_ms() const { return moment_.time_ms + 86'400'000; }
  bool has_trimmed_entries() const { return !trimmed_for_.empty(); }

 private:
  explicit RestoredDisk(archive::Moment moment) : moment_(std::move(moment)) {}

  void create(raft::GroupId group, raft::MemberId self) override { disk_[group].self = self; }
  void put_parts(raft::GroupId group, std::vector<storage::SnapshotPart> parts) override;
  void put_stored(raft::GroupId group, std::vector<raft::Entry> entries) override;
  void commit_state(raft::GroupId group, const raft::SnapshotMeta& meta) override;
  void append(raft::GroupId group, std::vector<raft::Entry> entries) override;
  void require(bool holds, raft::GroupId group, const char* otherwise);

  std::string entry_difference(GroupId group, const CommittedLogs& logs) const;
  std::string queue_difference(GroupId group, const ReplayedGroup& source,
                               const ReplayedGroup& copy) const;
  std::string catalog_difference(const catalog::Snapshot& source,
                                 const catalog::Snapshot& copy) const;

  archive::Moment moment_;
  archive::Restored restored_;
  Disk disk_;
  std::map<std::pair<raft::GroupId, raft::Index>, raft::Index> trimmed_for_;
  std::string misuse_;  // the first call that archive::ReplayTarget does not allow
};

}  // namespace warren::simulation
