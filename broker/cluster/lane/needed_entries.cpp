#include "broker/cluster/lane/needed_entries.h"

#include <optional>
#include <string>

#include "broker/catalog/recovery_marks.h"
#include "broker/queue_group/parts/part_set.h"

namespace warren::cluster {

raft::Index may_lack_through(Lane& lane, GroupId id) {
  const auto& catalog = lane.sessions().leaders().catalog;
  return raft::Index(catalog ? catalog::may_lack_through(*catalog, id).value : 0);
}

SnapshotNeeds::SnapshotNeeds(Lane& lane)
    : state_(std::make_unique<queue_group::QueueState>(queue_group::QueueParts::default_span,
                                                       queue_group::PartTypes(),
                                                       lane.queues().index_gauge())) {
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
    state_->machine().live_entries().for_each(EntryIndex(), [&](EntryIndex entry) {
      if (entry.value > through.value) return false;
      storage::add_run(named, {raft::Index(entry.value), raft::Index(entry.value)});
      return true;
    });
  state_.reset();
  return named;
}

}  // namespace warren::cluster
