// RestoredCatalog: applies the archived catalog in memory, and then turns it into that of a new
// cluster. The restored node thus never acts on a catalog that names the archived cluster's nodes.
// Pure.
#pragma once

#include <cstdint>
#include <memory>

#include "broker/archive/restore/restore.h"
#include "broker/catalog_group/catalog_state.h"

namespace warren::archive {

class RestoredCatalog final : public ReplayTarget {
 public:
  void put_parts(raft::GroupId group, std::vector<storage::SnapshotPart> parts) override;
  void put_stored(raft::GroupId, std::vector<raft::Entry>) override {}
  void commit_state(raft::GroupId group, const raft::SnapshotMeta& meta) override;
  void append(raft::GroupId group, std::vector<raft::Entry> entries) override;

  // Makes `node` the only member of all groups, and pauses what would act on other systems. Fails
  // if this or an earlier step has failed.
  Result<void> recover(const NewNode& node, std::uint64_t now_ms);
  // Lets the groups' time continue at `now_ms` where it was at the moment, and writes the state.
  Result<void> finish(std::uint64_t moment_ms, std::uint64_t now_ms, ReplayTarget& target);
  std::shared_ptr<const catalog::Snapshot> catalog() const { return state_.catalog().snapshot(); }

 private:
  void run(catalog::Command command);
  void move_to(const catalog::RegisterNode& node, std::span<const std::uint64_t> ids, Stamp now);

  catalog_group::CatalogState state_;
  raft::Term term_;
  Result<void> result_;  // the first failure
};

}  // namespace warren::archive
