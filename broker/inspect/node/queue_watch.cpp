#include "broker/inspect/node/queue_watch.h"

#include <boost/unordered/unordered_flat_map.hpp>

#include "broker/catalog/arguments.h"
#include "broker/runtime/log.h"
#include "broker/runtime/timer.h"

namespace warren {

namespace {

using metrics::Length;
using metrics::Period;

constexpr std::size_t looks_a_turn = 1000;
constexpr Milliseconds queue_warning_interval{10'000};  // for each lane and kind of warning

void set_lengths(metrics::Meter<Length>& meter, const queue::QueueCounts& counts, Period period) {
  meter.set(Length::all, period,
            counts.ready + counts.unacknowledged + counts.delayed + counts.dead);
  meter.set(Length::ready, period, counts.ready);
  meter.set(Length::unacknowledged, period, counts.unacknowledged);
}

metrics::DeadLetterStrategy strategy_of(const queue::QueueRecord* record) {
  using enum metrics::DeadLetterStrategy;
  if (record == nullptr || !record->settings->dead_letters) return disabled;
  return record->settings->dead_letters->retained ? at_least_once : at_most_once;
}

}  // namespace

class QueueWatch::OfLane {
 public:
  explicit OfLane(cluster::Lane& lane) : lane_(lane), losses_(lane) {}

  void on_applied(GroupId group, const queue::Effects& effects);
  metrics::Reading<Length> read(const queue::QueueCounts& counts, const metrics::Moments& moments);
  const metrics::Deaths& deaths() const { return deaths_; }
  std::uint64_t ignored_acks() const { return ignored_acks_; }
  inspect::LossWatch& losses() { return losses_; }
  void forget_lengths() {
    queues_.clear();
    changed_.clear();
    last_changed_ = {};
  }
  std::vector<QueueId> take_changed();

 private:
  struct Watched {
    metrics::Meter<Length> meter;
    bool known = false;    // if false, the first lengths backfill the history
    bool changed = false;  // since the last sample
    bool untaken = false;  // it is in untaken_
  };

  Watched& watched(QueueId queue);
  void on_change(QueueId queue);
  void count_deaths(GroupId group, std::span<const queue::Death> died);
  void count_ignored(const queue::IgnoredAcks& acks);
  void report_undecided(QueueId id);
  void look();
  void note(Watched& queue, const queue::QueueCounts& counts, Period period) const;

  cluster::Lane& lane_;
  boost::unordered_flat_map<QueueId, Watched, std::hash<QueueId>> queues_;
  std::vector<QueueId> changed_;
  std::vector<QueueId> untaken_;
  Period changed_in_;
  QueueId last_changed_;                 // consecutive changes mostly concern the same queue
  std::optional<runtime::Timer> timer_;  // made on the lane's reactor
  inspect::LossWatch losses_;
  metrics::Deaths deaths_{};
  std::uint64_t ignored_acks_ = 0;
  BootTime next_ignored_acks_log_{0}, next_undecided_log_{0};
};

QueueWatch::OfLane::Watched& QueueWatch::OfLane::watched(QueueId queue) {
  if (const auto found = queues_.find(queue); found != queues_.end()) return found->second;
  const metrics::Meter<Length> meter(metrics::keep_among(queues_.size()));
  return queues_.emplace(queue, Watched{meter}).first->second;
}

void QueueWatch::OfLane::on_applied(GroupId group, const queue::Effects& effects) {
  if (lane_.queues().leader(group) != nullptr) {
    for (QueueId queue : effects.created)
      watched(queue).known = true;
    for (const auto* queues : {&effects.grown, &effects.purged, &effects.marked, &effects.arrived})
      for (QueueId queue : *queues)
        on_change(queue);
    for (const auto* messages : {&effects.settled, &effects.returned})
      for (const queue::MessageRef& message : *messages)
        on_change(message.queue);
    for (const queue::ChangedMessage& changed : effects.changed_messages)
      on_change(changed.message.queue);
    count_deaths(group, effects.died);
    losses_.on_applied(effects);
    for (const queue::IgnoredAcks& acks : effects.ignored_acks)
      count_ignored(acks);
    for (QueueId queue : effects.undecided)
      report_undecided(queue);
  }
  for (QueueId queue : effects.removed)
    queues_.erase(queue);
}

std::vector<QueueId> QueueWatch::OfLane::take_changed() {
  last_changed_ = {};
  for (const QueueId queue : untaken_)
    if (const auto found = queues_.find(queue); found != queues_.end())
      found->second.untaken = false;
  return std::exchange(untaken_, {});
}

void QueueWatch::OfLane::on_change(QueueId queue) {
  if (std::exchange(last_changed_, queue) == queue) return;
  Watched& state = watched(queue);
  if (!std::exchange(state.untaken, true)) untaken_.push_back(queue);
  if (std::exchange(state.changed, true)) return;
  changed_.push_back(queue);
  if (changed_.size() > 1) return;
  const std::uint64_t now = lane_.reactor().wall_ms();
  changed_in_ = metrics::period_at(now);
  if (!timer_) timer_.emplace(lane_.reactor());
  timer_->start(Milliseconds(metrics::period_ms - now % metrics::period_ms), [this] { look(); });
}

void QueueWatch::OfLane::count_deaths(GroupId group, std::span<const queue::Death> died) {
  QueueId last;
  metrics::Counts<metrics::Death>* counts = nullptr;
  for (const queue::Death& death : died) {
    if (std::exchange(last, death.message.queue) != death.message.queue) {
      const catalog::QueueInfo* info = lane_.sessions().leaders().catalog->queue(last);
      const auto type = info == nullptr
                            ? metrics::QueueType::classic
                            : metrics::queue_type_named(catalog::queue_type_of(info->arguments));
      const auto strategy = strategy_of(lane_.queues().find(group)->state().machine().find(last));
      counts = &deaths_[std::to_underlying(type)][std::to_underlying(strategy)];
    }
    if (counts != nullptr && death.reason != queue::DeathReason::undecided)
      ++(*counts)[static_cast<metrics::Death>(death.reason)];
  }
}

// The messages of a deleted queue are not delivered again, so their acks do not count.
void QueueWatch::OfLane::count_ignored(const queue::IgnoredAcks& acks) {
  const catalog::Snapshot& catalog = *lane_.sessions().leaders().catalog;
  const catalog::QueueInfo* queue = catalog.queue(acks.queue);
  if (queue == nullptr) return;
  ignored_acks_ += acks.count;
  const BootTime now = lane_.reactor().now();
  if (now < next_ignored_acks_log_) return;
  next_ignored_acks_log_ = now + queue_warning_interval;
  const catalog::NodeInfo* node = catalog.node(acks.session.node);
  runtime::log_warning(
      "queue '{}' in vhost '{}' ignored {} acknowledgement(s) from a consumer on node {}: the "
      "messages had been requeued, because that node was unreachable or the consumer timed out, "
      "and "
      "may be processed twice. warren_acks_ignored_total counts further cases",
      queue->name, queue->vhost, acks.count, node == nullptr ? "unknown" : node->name);
}

void QueueWatch::OfLane::report_undecided(QueueId id) {
  const catalog::QueueInfo* queue = lane_.sessions().leaders().catalog->queue(id);
  const BootTime now = lane_.reactor().now();
  if (queue == nullptr || now < next_undecided_log_) return;
  next_undecided_log_ = now + queue_warning_interval;
  runtime::log_warning(
      "queue '{}' in vhost '{}' discarded a message with the header x-prepare-id, because it was "
      "neither committed nor rolled back in time. If the header is the application's own data, "
      "rename it. Further cases in the next 10 seconds may not be logged",
      queue->name, queue->vhost);
}

void QueueWatch::OfLane::look() {
  last_changed_ = {};
  for (std::size_t left = looks_a_turn; left > 0 && !changed_.empty(); --left) {
    const auto found = queues_.find(changed_.back());
    const catalog::QueueInfo* info = lane_.sessions().leaders().catalog->queue(changed_.back());
    changed_.pop_back();
    if (found == queues_.end()) continue;
    found->second.changed = false;
    if (const auto counts = info == nullptr ? std::nullopt : listed_counts(lane_, *info))
      note(found->second, *counts, changed_in_);
    else
      queues_.erase(found);
  }
  if (!changed_.empty()) timer_->start(Milliseconds(1), [this] { look(); });
}

void QueueWatch::OfLane::note(Watched& queue, const queue::QueueCounts& counts,
                              Period period) const {
  set_lengths(queue.meter, counts, std::exchange(queue.known, true) ? period : Period());
}

// A queue that has not changed since this node became its leader needs no meter.
metrics::Reading<Length> QueueWatch::OfLane::read(const queue::QueueCounts& counts,
                                                  const metrics::Moments& moments) {
  Watched unchanged{metrics::Meter<Length>(metrics::Keep::rate)};
  const auto found = queues_.find(counts.queue);
  Watched& queue = found == queues_.end() ? unchanged : found->second;
  note(queue, counts, queue.changed ? changed_in_ : metrics::period_at(lane_.reactor().wall_ms()));
  return queue.meter.read(moments);
}

QueueWatch::QueueWatch() = default;
QueueWatch::~QueueWatch() = default;

void QueueWatch::start(const cluster::Lanes& lanes) {
  for (std::size_t i = 0; i < lanes.size(); ++i)
    of_lanes_.push_back(std::make_unique<OfLane>(lanes.at(i)));
  lanes_.store(&lanes, std::memory_order_release);
}

void QueueWatch::on_applied(GroupId group, const queue_group::QueueApplied& applied) {
  if (const cluster::Lanes* lanes = lanes_.load(std::memory_order_acquire))
    of_lanes_[lanes->index_of(group)]->on_applied(group, applied.queues);
}

void QueueWatch::on_letters(GroupId group, std::span<const queue_group::DeadLetterAnswer> answers) {
  if (const cluster::Lanes* lanes = lanes_.load(std::memory_order_acquire))
    of_lanes_[lanes->index_of(group)]->losses().on_letters(answers);
}

metrics::Reading<Length> QueueWatch::read(GroupId group, const queue::QueueCounts& counts,
                                          const metrics::Moments& moments) {
  return of_lanes_[lanes_.load()->index_of(group)]->read(counts, moments);
}

const metrics::Deaths& QueueWatch::deaths(std::size_t lane) const {
  return of_lanes_[lane]->deaths();
}

std::uint64_t QueueWatch::ignored_acks(std::size_t lane) const {
  return of_lanes_[lane]->ignored_acks();
}

const inspect::LossWatch& QueueWatch::losses(std::size_t lane) const {
  return of_lanes_[lane]->losses();
}

void QueueWatch::forget_lengths(std::size_t lane) {
  of_lanes_[lane]->forget_lengths();
}

std::vector<QueueId> QueueWatch::take_changed(std::size_t lane) {
  return of_lanes_[lane]->take_changed();
}

std::optional<queue::QueueCounts> listed_counts(cluster::Lane& lane,
                                                const catalog::QueueInfo& queue) {
  const queue_group::QueueLeader* leader = lane.queues().leader(queue.group);
  if (leader == nullptr || queue.hidden()) return std::nullopt;
  queue::QueueCounts counts = leader->dispatcher().counts(queue.id);
  if (catalog::is_stream(queue.arguments)) counts.unacknowledged = 0;
  return counts;
}

}  // namespace warren
