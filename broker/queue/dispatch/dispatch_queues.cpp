#include "broker/queue/dispatch/dispatch_queues.h"

#include <cstdint>

namespace warren::queue {

namespace {

// The state of one queue is scattered in memory, so a listing prefetches it some queues ahead.
struct ListedQueue {
  static constexpr std::size_t lookahead = 8;

  QueueId id;
  const QueueRecord* record;
  const DispatchQueue* queue;

  void prefetch_counts() const {
    if (record != nullptr) {
      // The three counts of `messages` lie directly before `delayed`.
      __builtin_prefetch(reinterpret_cast<const std::uint64_t*>(&record->delayed) - 3);
      __builtin_prefetch(&record->delayed);
      __builtin_prefetch(&record->prepared);
      __builtin_prefetch(&record->stream);
    }
    if (queue != nullptr) {
      __builtin_prefetch(&queue->consumers);
      __builtin_prefetch(&queue->checkouts);
      __builtin_prefetch(&queue->returned);  // the counts of `checkouts` lie directly before it
      __builtin_prefetch(&queue->retries);
      __builtin_prefetch(&queue->hold);
    }
  }
};

}  // namespace

DispatchQueue& DispatchQueues::at(QueueId id) {
  auto& queue = queues_[id];
  if (!queue) {
    queue = std::make_unique<DispatchQueue>();
    queue->id = id;
  }
  return *queue;
}

void DispatchQueues::clear() {
  queues_.clear();
  active_.clear();
}

bool DispatchQueues::is_gone(QueueId id) const {
  const QueueRecord* record = machine_.find(id);
  return record != nullptr ? record->sealed : machine_.queues().was_removed(id);
}

DispatchQueue* DispatchQueues::take_active() {
  DispatchQueue* queue = find(active_.front());
  active_.pop_front();
  if (queue != nullptr) queue->active = false;
  return queue;
}

// Merges two sorted lists: the machine and the leader may each know a queue that the other lacks.
std::vector<QueueCounts> DispatchQueues::counts_after(QueueId after, std::size_t limit) const {
  auto records = machine_.queues().slice_after(after, limit);
  while (!records.empty() && is_copy_id(records.back().first))
    records.pop_back();
  std::vector<ListedQueue> listed;
  listed.reserve(records.size());
  auto record = records.begin();
  auto queue = queues_.upper_bound(after);
  while (listed.size() < limit && (record != records.end() || queue != queues_.end())) {
    const bool has_record =
        record != records.end() && (queue == queues_.end() || record->first <= queue->first);
    const QueueId id = has_record ? record->first : queue->first;
    const bool has_queue = queue != queues_.end() && queue->first == id;
    listed.push_back({id, has_record ? (record++)->second : nullptr,
                      has_queue ? (queue++)->second.get() : nullptr});
  }
  std::vector<QueueCounts> result;
  result.reserve(listed.size());
  for (std::size_t i = 0; i < listed.size(); ++i) {
    if (i + ListedQueue::lookahead < listed.size())
      listed[i + ListedQueue::lookahead].prefetch_counts();
    result.push_back(counts(listed[i].id, listed[i].record, listed[i].queue));
  }
  return result;
}

QueueCounts DispatchQueues::counts(QueueId id, const QueueRecord* record,
                                   const DispatchQueue* queue) const {
  QueueCounts counts;
  counts.queue = id;
  if (record != nullptr) {
    counts.ready = record->messages.size();
    counts.ready_bytes = record->messages.octets();
    counts.delayed = record->aside();
    counts.delayed_bytes = record->aside_octets();
    counts.dead = machine_.dead_letters().retained(id);
  }
  if (queue != nullptr) {
    const Checkouts& out = queue->checkouts;
    counts.unacknowledged = out.held() + queue->hold.reserved().size();
    counts.ready -= counts.unacknowledged + out.settling() + queue->retries->size();
    counts.unacknowledged_bytes = out.octets() + queue->hold.reserved_bytes();
    counts.ready_bytes -= counts.unacknowledged_bytes + queue->retries->bytes();
    counts.delayed += queue->retries->size();
    counts.delayed_bytes += queue->retries->bytes();
    counts.consumers = queue->consumers.size();
    if (record != nullptr && record->stream)
      for (const auto& consumer : queue->consumers.all())
        counts.unacknowledged += consumer->outstanding;
  }
  return counts;
}

}  // namespace warren::queue
