#include "broker/archive/restore/restored_catalog.h"

#include <string>
#include <utility>

#include "broker/catalog/restored_cluster.h"
#include "broker/catalog/topics/topic_directory.h"

namespace warren::archive {

void RestoredCatalog::put_parts(raft::GroupId, std::vector<storage::SnapshotPart> parts) {
  for (const storage::SnapshotPart& part : parts)
    if (result_) result_ = state_.restore(part.key, part.octets);
}

void RestoredCatalog::commit_state(raft::GroupId, const raft::SnapshotMeta& meta) {
  term_ = meta.term;
}

void RestoredCatalog::append(raft::GroupId, std::vector<raft::Entry> entries) {
  for (const raft::Entry& entry : entries) {
    if (!result_) return;
    const EntryIndex index(entry.index.value);
    catalog_group::CatalogApplied unused;
    term_ = entry.term;
    if (entry.kind == raft::EntryKind::command)
      result_ = state_.apply(index, entry.bytes(), unused);
    else
      state_.skip(index);
  }
}

void RestoredCatalog::run(catalog::Command command) {
  if (!result_) return;
  catalog_group::CatalogEntry entry{.stamp = state_.stamp()};
  entry.own.push_back(std::move(command));
  catalog_group::CatalogApplied applied;
  result_ = state_.apply(state_.applied().next(), *encode_catalog_entry(entry), applied);
  if (!result_) return;
  if (const auto& error = applied.own.front().second.error) result_ = std::unexpected(*error);
}

// A forced recovery names the clusters that it replaces, and their nodes stop when they hear of
// that. The archived cluster may still run, so an id that nobody has takes the place of each.
void RestoredCatalog::move_to(const catalog::RegisterNode& node, std::span<const std::uint64_t> ids,
                              Stamp now) {
  run(node);
  if (!result_) return;
  const auto before = catalog();
  const NodeId self = before->node(node.name)->id;
  catalog::Recover recovery{.cluster_id = ids[1], .survivors = {self}, .time = now};
  recovery.former_ids.assign(before->layout().former_ids.size() + 1, ids[0]);
  run(std::move(recovery));
  before->for_each_node([&](const catalog::NodeInfo& other) {
    if (other.id != self) run(catalog::ForgetNode{other.id});
  });
}

// The new node may have the name of an archived one, whose id and state it must not inherit. A
// temporary member therefore takes the groups first.
Result<void> RestoredCatalog::recover(const NewNode& node, std::uint64_t now_ms) {
  const std::span ids(node.cluster_ids);
  run(catalog::PutParameter{"", catalog::internal_component, catalog::archived_origin_parameter,
                            std::to_string(catalog::original_cluster_id(*catalog()))});
  move_to({"restore " + std::to_string(ids[0]), {}, DiskId(ids[0]), node.address}, ids.first(2),
          Stamp(now_ms));
  move_to({node.name, {}, node.disk, node.address}, ids.last(2), Stamp(now_ms));
  if (catalog()->parameters().find({"", catalog::internal_component, catalog::archive_parameter}))
    run(catalog::DeleteParameter{"", catalog::internal_component, catalog::archive_parameter});
  // A node that joins under an archived name must not send clients to the archived address.
  const auto moved = catalog();
  for (const catalog::ParameterInfo* one : moved->parameters().all())
    if (one->component == catalog::internal_component &&
        one->name.starts_with(catalog::advertised_prefix))
      run(catalog::DeleteParameter{"", one->component, one->name});
  Result<void> result = result_;
  if (!result) result.error().text.insert(0, "the archived definitions cannot be restored: ");
  return result;
}

Result<void> RestoredCatalog::finish(std::uint64_t moment_ms, std::uint64_t now_ms,
                                     ReplayTarget& target) {
  run(catalog::PutParameter{"", catalog::internal_component, catalog::paused_links_parameter,
                            std::to_string(moment_ms)});
  run(catalog::add_standstill(*catalog(), moment_ms, now_ms));
  if (!result_) return result_;
  std::vector<storage::SnapshotPart> parts;
  for (raft_group::StatePart& part : state_.parts())
    parts.push_back({std::move(part.key), std::move(part.octets).value_or("")});
  const raft::GroupId group(catalog_group_id.value);
  target.put_parts(group, std::move(parts));
  target.commit_state(group, {raft::Index(state_.applied().value), term_, {}});
  return {};
}

}  // namespace warren::archive
