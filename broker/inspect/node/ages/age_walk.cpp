#include "broker/inspect/node/ages/age_walk.h"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <iterator>
#include <memory>
#include <set>
#include <utility>

#include "broker/inspect/node/lane_rows.h"

namespace warren::inspect {

namespace {

constexpr std::size_t ages_per_slice = 500;
// A walk must end well within the time limit of a query.
constexpr Milliseconds max_wait_for_heads{250}, head_poll_interval{2};
constexpr std::size_t max_awaited_heads = 256;

struct AgeRound {
  const AgeRequest request;
  const std::function<void(FoundAges)> done;
  std::vector<FoundAges> by_lane;  // each lane writes only its own
  std::atomic<std::size_t> lanes_left;
};

class LaneAgeWalk : public std::enable_shared_from_this<LaneAgeWalk> {
 public:
  LaneAgeWalk(std::shared_ptr<AgeRound> round, cluster::Lane& lane, std::size_t index)
      : round_(std::move(round)), lane_(lane), found_(round_->by_lane[index]) {}

  void begin() {
    unread_ = round_->request.queues;
    if (unread_.empty())
      catalog_of(lane_).visit_queues([this](const catalog::QueueInfo& queue) {
        if (lane_.queues().leader(queue.group) != nullptr) unread_.push_back(queue.id);
      });
    read_slice();
  }

 private:
  void read_slice();
  void read_queue(const catalog::QueueInfo& queue, queue_group::QueueLeader& leader, BootTime now);
  std::size_t reads_in_progress() const;
  void await_heads();
  void finish();

  const std::shared_ptr<AgeRound> round_;
  cluster::Lane& lane_;
  FoundAges& found_;
  std::vector<QueueId> unread_;
  std::vector<QueueId> postponed_;  // they are read again once their timestamps have arrived
  std::set<GroupId> reading_;       // the groups that read timestamps from the disk
  std::optional<BootTime> waits_until_;
  std::unique_ptr<runtime::Alarm> alarm_;
};

void LaneAgeWalk::read_slice() {
  const BootTime now = lane_.reactor().now();
  for (std::size_t left = ages_per_slice; left > 0 && !unread_.empty(); --left) {
    const catalog::QueueInfo* queue = catalog_of(lane_).queue(unread_.back());
    unread_.pop_back();
    if (queue == nullptr || queue->hidden()) continue;
    if (queue_group::QueueLeader* leader = lane_.queues().leader(queue->group))
      read_queue(*queue, *leader, now);
  }
  if (!reading_.empty()) lane_.wake();
  if (!unread_.empty())
    return lane_.reactor().post([self = shared_from_this()] { self->read_slice(); });
  if (postponed_.empty()) return finish();
  waits_until_ = now + max_wait_for_heads;
  await_heads();
}

void LaneAgeWalk::read_queue(const catalog::QueueInfo& queue, queue_group::QueueLeader& leader,
                             BootTime now) {
  const AgeRequest& request = round_->request;
  const queue::MessageAges ages = leader.dispatcher().ages(queue.id, now);
  QueueAges row{queue.id, ages.ready_ms, ages.unacknowledged_ms};
  if (request.with_timestamps) {
    const queue_group::HeadTimestamp timestamp = leader.head_timestamp(queue.id, ages.heads);
    row.head_timestamp = timestamp.seconds;
    if (timestamp.is_pending) reading_.insert(queue.group);
    if (timestamp.is_pending && !waits_until_) return postponed_.push_back(queue.id);
  }
  const queue::QueueCounts counts = leader.dispatcher().counts(queue.id);
  row.delayed_bytes = counts.delayed_bytes;
  if (row.ready_ms || row.unacknowledged_ms || row.head_timestamp || row.delayed_bytes > 0)
    found_.queues.push_back(row);
  const Milliseconds waited(ages.overdue_ms);
  if (!request.limits.is_old_backlog(waited)) return;
  if (request.limits.watches_backlog(queue, counts.consumers))
    found_.backlogs.push_back({queue.id, ages.overdue_ms, counts.ready, counts.consumers});
}

std::size_t LaneAgeWalk::reads_in_progress() const {
  std::size_t reads = 0;
  for (const GroupId group : reading_)
    if (const queue_group::QueueLeader* leader = lane_.queues().leader(group))
      reads += leader->pending_head_timestamps();
  return reads;
}

void LaneAgeWalk::await_heads() {
  const std::size_t reads = reads_in_progress();
  if (reads == 0 || reads > max_awaited_heads || lane_.reactor().now() >= *waits_until_) {
    unread_ = std::exchange(postponed_, {});
    return lane_.reactor().post([self = shared_from_this()] { self->read_slice(); });
  }
  if (!alarm_) alarm_ = lane_.reactor().make_alarm();
  alarm_->set(head_poll_interval, [self = shared_from_this()] { self->await_heads(); });
}

void LaneAgeWalk::finish() {
  if (--round_->lanes_left > 0) return;
  FoundAges all;
  for (FoundAges& part : round_->by_lane) {
    std::ranges::move(part.queues, std::back_inserter(all.queues));
    std::ranges::move(part.backlogs, std::back_inserter(all.backlogs));
  }
  round_->done(std::move(all));
}

}  // namespace

void walk_ages(const cluster::Lanes& lanes, AgeRequest request,
               std::function<void(FoundAges)> done) {
  const std::shared_ptr<AgeRound> round(new AgeRound{
      std::move(request), std::move(done), std::vector<FoundAges>(lanes.size()), lanes.size()});
  for (std::size_t i = 0; i < lanes.size(); ++i)
    lanes.at(i).reactor().post(
        [walk = std::make_shared<LaneAgeWalk>(round, lanes.at(i), i)] { walk->begin(); });
}

}  // namespace warren::inspect
