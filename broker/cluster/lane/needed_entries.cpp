#include "broker/cluster/lane/needed_entries.h"

#include <optional>
#include <string>

#include "broker/queue_group/parts/part_set.h"

namespace warren::cluster {

bool may_lack_entries(Lane& lane) {
  const auto& catalog = lane.sessions().leaders().catalog;
  return catalog && !catalog->layout().former_ids.empty();
}

// A suspended leader still passes its log on.
std::optional<storage::IndexRuns> list_entries(Lane& lane, GroupId id, peers::EntryList which) {
  const raft_group::Group* group = lane.groups().find(id);
  if (group == nullptr || (!group->is_readable() && !group->is_suspended())) return std::nullopt;
  if (which == peers::EntryList::of_snapshot) return group->snapshots().snapshot_entries();
  return may_lack_entries(lane) ? storage::IndexRuns() : group->snapshots().named_entries();
}

SnapshotNeeds::SnapshotNeeds() : state_(std::make_unique<queue_group::QueueState>()) {
  state_->read_parts_with([](const std::string&) { return std::nullopt; });
}

// Replicated parts name no entries.
void SnapshotNeeds::add(const storage::SnapshotPart& part) {
  if (!state_ || queue_group::PartSet::is_part_key(part.key)) return;
  if (!state_->restore(part.key, part.octets)) state_.reset();
}

storage::IndexRuns SnapshotNeeds::take(raft::Index through) {
  storage::IndexRuns named;
  if (state_)
    state_->machine().live_entries().for_each(EntryIndex(through.value), [&](EntryIndex entry) {
      storage::add_run(named, {raft::Index(entry.value), raft::Index(entry.value)});
    });
  state_.reset();
  return named;
}

}  // namespace warren::cluster
