#include "broker/queue_group/leader/head_timestamps.h"

#include <algorithm>
#include <utility>

#include "broker/amqp_codec/properties.h"

namespace warren::queue_group {

namespace {

constexpr std::size_t max_head_reads = 2;  // the group's other reads are left to consumers
constexpr std::size_t heads_per_turn = 256;
constexpr std::uint32_t least_timestamp_bytes = 10;  // the property flags and the timestamp

}  // namespace

void HeadTimestamps::Head::take_from(const Wanted& entry) {
  is_read = true;
  const queue::Content* content = entry.at(message.slot);
  if (content == nullptr) return;
  const auto properties = amqp::scan_properties(content->properties);
  has_timestamp = properties && properties->timestamp;
  if (has_timestamp) seconds = *properties->timestamp;
}

HeadTimestamp HeadTimestamps::read(QueueId queue, const queue::HeadMessages& heads) {
  const auto may_have_one = [](const std::optional<queue::Message>& message) {
    return message && message->properties >= least_timestamp_bytes;
  };
  if (std::ranges::none_of(heads, may_have_one)) {
    forget(queue);
    return {};
  }
  Heads& known = queues_[queue];
  const std::array<Head, 2> before = std::exchange(known.both, {});
  std::optional<std::uint64_t> lowest;
  bool is_pending = false;
  for (std::size_t i = 0; i < heads.size(); ++i) {
    if (!may_have_one(heads[i])) continue;
    const auto same = std::ranges::find(before, heads[i]->id, &Head::message);
    Head& head = known.both[i] = same != before.end() ? *same : Head{heads[i]->id, 0, false};
    if (!head.is_read && !contents_.needs_reading(head.message.entry)) {
      const std::shared_ptr<const Wanted> entry = contents_.want(head.message.entry);
      if (entry->is_unreadable) return {};
      if (entry->arrived) head.take_from(*entry);
    }
    is_pending |= !head.is_read;
    if (head.has_timestamp) lowest = std::min(lowest.value_or(head.seconds), head.seconds);
  }
  if (!is_pending) return {lowest};
  if (!std::exchange(known.is_waiting, true)) waiting_.push_back(queue);
  return {std::nullopt, true};
}

bool HeadTimestamps::turn() {
  if (pending() == 0) return false;
  std::erase_if(reads_, [this](const Read& read) { return finish(read); });
  const auto may_start = [this] { return !waiting_.empty() && reads_.size() < max_head_reads; };
  for (std::size_t left = heads_per_turn; left > 0 && may_start(); --left) {
    start(waiting_.front());
    waiting_.pop_front();
  }
  return may_start();
}

void HeadTimestamps::start(QueueId queue) {
  const auto known = queues_.find(queue);
  if (known == queues_.end()) return;
  known->second.is_waiting = false;
  for (const Head& head : known->second.both) {
    if (head.is_read) continue;
    Read read{queue, head.message.entry, contents_.want(head.message.entry)};
    if (!finish(read)) reads_.push_back(std::move(read));
  }
}

// Returns false while the read is in progress.
bool HeadTimestamps::finish(const Read& read) {
  if (!read.wanted->arrived) return read.wanted->is_unreadable;
  if (const auto known = queues_.find(read.queue); known != queues_.end())
    for (Head& head : known->second.both)
      if (!head.is_read && head.message.entry == read.entry) head.take_from(*read.wanted);
  return true;
}

}  // namespace warren::queue_group
