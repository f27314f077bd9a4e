#include "tests/simulation/archive/restored_disk.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "broker/catalog/restored_cluster.h"
#include "raft/configuration.h"
#include "tests/simulation/archive/trimmed_entry.h"

namespace warren::simulation {

namespace {

// Those that outlive the nodes. Transient queues end with theirs, and so may an exchange that is
// deleted with its last binding.
std::set<std::string> lasting_definitions(const catalog::Snapshot& catalog) {
  std::set<std::string> all;
  catalog.for_each_vhost([&](const catalog::VhostInfo& one) { all.insert("vhost " + one.name); });
  catalog.for_each_user([&](const catalog::UserInfo& one) {
    all.insert(fmt::format("user {} {}", one.name, one.password_hash));
  });
  catalog.for_each_exchange([&](const catalog::ExchangeInfo& one) {
    if (!one.auto_delete) all.insert(fmt::format("exchange {} {}", one.name, one.type));
  });
  catalog.visit_queues([&](const catalog::QueueInfo& one) {
    if (!is_local(one.group))
      all.insert(fmt::format("queue {} with id {} in group {}", one.name, one.id, one.group));
  });
  catalog.visit_bindings([&](const catalog::BindingInfo& one) {
    const catalog::QueueInfo* queue = catalog.queue(one.vhost, one.destination);
    if (queue != nullptr && !is_local(queue->group))
      all.insert(fmt::format("binding {} {} {}", one.source, one.routing_key, one.destination));
  });
  return all;
}

std::set<std::uint64_t> cluster_ids_in(const catalog::Snapshot& catalog) {
  const std::vector<std::uint64_t>& former = catalog.layout().former_ids;
  std::set<std::uint64_t> ids(former.begin(), former.end());
  ids.insert(catalog.cluster_id());
  return ids;
}

}  // namespace

Result<RestoredDisk> RestoredDisk::make(bucket::Bucket& bucket, const archive::Moment& moment,
                                        NodeId name) {
  RestoredDisk made(moment);
  const archive::NewNode node{.name = fmt::format("node{}", name),
                              .address = std::to_string(name.value),
                              .disk = DiskId(9000),
                              .cluster_ids = {9001, 9002, 9003, 9004},
                              .wall_ms = [wall_ms = made.wall_ms()] { return wall_ms; }};
  const auto restored =
      archive::restore(bucket, moment, node, made, [](const auto&) { return true; });
  if (!restored) return std::unexpected(restored.error());
  made.restored_ = *restored;
  return made;
}

void RestoredDisk::require(bool holds, raft::GroupId group, const char* otherwise) {
  if (!holds && misuse_.empty()) misuse_ = fmt::format("group {} {}", group.value, otherwise);
}

void RestoredDisk::put_parts(raft::GroupId group, std::vector<storage::SnapshotPart> parts) {
  GroupDisk& disk = disk_.at(group);
  for (storage::SnapshotPart& part : parts) {
    require(!disk.snapshot && disk.entries.empty() &&
                (disk.parts.empty() || disk.parts.rbegin()->first < part.key),
            group, "gets a part out of order");
    disk.parts[part.key] = std::move(part.octets);
  }
}

void RestoredDisk::put_stored(raft::GroupId group, std::vector<raft::Entry> entries) {
  GroupDisk& disk = disk_.at(group);
  for (raft::Entry& entry : entries) {
    require(!disk.snapshot && (disk.entries.empty() || disk.entries.rbegin()->first < entry.index),
            group, "gets a stored entry out of order");
    if (const raft::Index snapshot = undo_trimming(entry); snapshot != raft::Index())
      trimmed_for_[{group, entry.index}] = snapshot;
    disk.brought.insert(entry.index);
    disk.entries[entry.index] = entry;
  }
}

void RestoredDisk::commit_state(raft::GroupId group, const raft::SnapshotMeta& meta) {
  GroupDisk& disk = disk_.at(group);
  require(!disk.snapshot && disk.entries.upper_bound(meta.index) == disk.entries.end(), group,
          "gets its state after later entries");
  disk.snapshot = meta;
  disk.installed = meta.index;
  disk.first = meta.index.next();
  disk.previous = meta.term;
  disk.hard_state = {.term = meta.term, .commit = meta.index};
}

void RestoredDisk::append(raft::GroupId group, std::vector<raft::Entry> entries) {
  GroupDisk& disk = disk_.at(group);
  require(!entries.empty(), group, "gets an append without entries");
  for (const raft::Entry& entry : entries) {
    require(entry.index == disk.hard_state.commit.next(), group, "has a gap in its log");
    disk.entries[entry.index] = entry;
    disk.hard_state = {.term = entry.term, .commit = entry.index};
  }
}

std::string RestoredDisk::difference(const service::BackendConfig& config,
                                     const CommittedLogs& logs) const {
  if (!misuse_.empty()) return misuse_;
  if (disk_.size() != moment_.positions.size()) return "it has another number of groups";
  for (GroupId group(0); group.value < disk_.size(); ++group) {
    const bool is_catalog = group == catalog_group_id;
    std::string what = is_catalog ? "" : entry_difference(group, logs);
    if (!what.empty()) return what;
    const auto source =
        ReplayedGroup::of_source(group, config, logs, moment_.positions[group.value]);
    const auto copy = ReplayedGroup::of_disk(group, config, disk_.at(raft::GroupId(group.value)));
    if (!source || !copy)
      return fmt::format("group {} cannot be applied: {}", group,
                         (source ? copy : source).error().text);
    what = is_catalog
               ? catalog_difference(*source->catalog().snapshot(), *copy->catalog().snapshot())
               : queue_difference(group, *source, *copy);
    if (!what.empty()) return what;
  }
  return {};
}

// The copy has the source's entries, except that its log names only the new node as a member.
std::string RestoredDisk::entry_difference(GroupId group, const CommittedLogs& logs) const {
  const GroupDisk& disk = disk_.at(raft::GroupId(group.value));
  const raft::Index position = moment_.positions[group.value];
  const raft::Configuration members{.voters = {disk.self}};
  if (disk.hard_state.commit != position)
    return fmt::format("group {} ends at entry {} instead of {}", group,
                       disk.hard_state.commit.value, position.value);
  if (disk.snapshot && (disk.snapshot->configuration != members ||
                        disk.previous != logs.find(group, disk.snapshot->index)->entry.term))
    return fmt::format("the state of group {} has the wrong members or term", group);
  const std::string new_members = raft::encode_configuration(members);
  for (const auto& [index, entry] : disk.entries) {
    const raft::Entry& committed = logs.find(group, index)->entry;
    const bool is_replaced = entry.kind == raft::EntryKind::configuration && index >= disk.first;
    if (entry.term != committed.term || entry.kind != committed.kind ||
        entry.bytes() != (is_replaced ? new_members : committed.bytes()))
      return fmt::format("entry {} of group {} is not the committed one", index.value, group);
  }
  return {};
}

std::string RestoredDisk::queue_difference(GroupId group, const ReplayedGroup& source,
                                           const ReplayedGroup& copy) const {
  if (copy.state().digest() != source.state().digest())
    return fmt::format("the state of group {} differs from the source's", group);
  const raft::GroupId id(group.value);
  std::string what;
  copy.machine().live_entries().for_each(EntryIndex(), [&](EntryIndex named) {
    const raft::Index index(named.value);
    const auto trimmed = trimmed_for_.find({id, index});
    if (!disk_.at(id).entries.contains(index) ||
        (trimmed != trimmed_for_.end() && trimmed->second > moment_.positions[group.value]))
      what = fmt::format("group {} lacks messages of entry {}, which it names", group, named);
    return what.empty();
  });
  return what;
}

std::string RestoredDisk::catalog_difference(const catalog::Snapshot& source,
                                             const catalog::Snapshot& copy) const {
  std::vector<std::string> unequal;
  std::ranges::set_symmetric_difference(lasting_definitions(source), lasting_definitions(copy),
                                        std::back_inserter(unequal));
  if (!unequal.empty()) return "only one of the two catalogs has the " + unequal.front();
  const catalog::Roster roster = copy.roster();
  const NodeId self(restored_.member.node);
  if (roster.nodes.size() != 1 || roster.node(self) == nullptr || self <= source.roster().last_node)
    return "its catalog does not have exactly one new node";
  for (const catalog::GroupInfo& group : roster.groups)
    if (group.desired.size() != 1 || group.desired.front().node != self || !group.former.empty())
      return fmt::format("its catalog names other members of group {}", group.id);
  if (copy.parameters().find({"", catalog::internal_component, catalog::archive_parameter}))
    return "its catalog has the archive's setting";
  if (!catalog::are_links_paused(copy)) return "its shovels and links are not paused";
  const std::set<std::uint64_t> ids = cluster_ids_in(copy);
  if (copy.cluster_id() != restored_.cluster_id ||
      std::ranges::any_of(cluster_ids_in(source), [&](auto id) { return ids.contains(id); }))
    return "its catalog has a cluster id of the source";
  return {};
}

}  // namespace warren::simulation
