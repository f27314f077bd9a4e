#include "broker/inspect/node/size_walk.h"

namespace warren {

namespace {

constexpr std::size_t queues_a_turn = 2000;  // their records stay in the cache

std::uint64_t size_by(inspect::Measure measure, const queue::QueueCounts& counts) {
  using enum inspect::Measure;
  if (measure == ready) return counts.ready;
  if (measure == unacknowledged) return counts.unacknowledged;
  if (measure == consumers) return counts.consumers;
  return counts.ready + counts.unacknowledged + counts.delayed + counts.dead;
}

bool is_stream(queue_group::QueueReplica& replica, QueueId id) {
  const queue::QueueRecord* record = replica.state().machine().find(id);
  return record != nullptr && record->stream;
}

}  // namespace

SizeWalk::SizeWalk(cluster::Lane& lane, inspect::Measure measure)
    : lane_(&lane), measure_(measure) {
  lane.sessions().leaders().catalog->for_each_group(
      [this](const catalog::GroupInfo& group) { groups_.push_back(group.id); });
  if (const queue_group::LocalGroup* local = lane.queues().local()) groups_.push_back(local->id());
}

std::vector<SizeRow> SizeWalk::next() {
  std::vector<SizeRow> rows;
  rows.reserve(queues_a_turn);
  for (std::size_t left = queues_a_turn; left > 0 && !groups_.empty();) {
    const GroupId group = groups_.back();
    std::vector<queue::QueueCounts> slice;
    if (const queue_group::QueueLeader* leader = lane_->queues().leader(group))
      slice = leader->dispatcher().context().queues.counts_after(after_, left);
    for (queue::QueueCounts& counts : slice) {
      // Count in the same way as listed_counts().
      if (counts.unacknowledged > 0 && is_stream(*lane_->queues().find(group), counts.queue))
        counts.unacknowledged = 0;
      if (const std::uint64_t size = size_by(measure_, counts); size != 0)
        rows.push_back({counts.queue, size});
    }
    left -= slice.size();
    after_ = left == 0 ? slice.back().queue : QueueId();
    if (left > 0) groups_.pop_back();
  }
  return rows;
}

}  // namespace warren
