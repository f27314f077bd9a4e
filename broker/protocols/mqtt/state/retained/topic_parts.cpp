// These parts sort after the records of queues.
//
//   key                           value
//   't', queue u64, start u64     version 1 (u8), queue, start, and then for each topic:
//                                 its ordinal minus start, its deadline, its name
//
// A reader skips a topic whose message is gone. A part is therefore rewritten only when it gains
// topics or has lost half of them, and a snapshot's size is proportional to the publishes before
// it.
#include "broker/protocols/mqtt/state/retained/topic_parts.h"

#include <optional>
#include <set>
#include <string>

#include "broker/base/codec.h"

namespace warren::queue_group {

namespace {

constexpr std::uint8_t topic_part_version = 1;

std::string topic_part_key(QueueId id, Ordinal start) {
  ByteWriter out;
  out.u8(TopicParts::key_prefix);
  out.u64_be(id.value);
  out.u64_be(start.value);
  return out.take();
}

}  // namespace

void TopicParts::add_changes(const queue::QueueRecord& record, bool everything, Parts& parts) {
  const queue::Level& level = record.messages.top();
  Stored& stored = stored_[record.id];
  std::set<Ordinal> starts;
  for (const auto& [start, count] : stored.counts)
    if (everything || level.messages.count(start, span_) <= count / 2) starts.insert(start);
  for (auto message = level.messages.first(stored.end); message;) {
    const Ordinal start = queue::segment_start(message->ordinal, span_);
    starts.insert(start);
    message = level.messages.first(start.next(span_));
  }
  for (const Ordinal start : starts)
    write(record, start, parts);
  stored.end = level.next;
}

void TopicParts::write(const queue::QueueRecord& record, Ordinal start, Parts& parts) {
  ByteWriter out;
  out.u8(topic_part_version);
  out.varint(record.id.value);
  out.varint(start.value);
  std::uint64_t count = 0;
  record.retained->visit_by_ordinal(start, [&](const queue::RetainedTopic& topic) {
    if (topic.ordinal >= start.next(span_)) return false;
    out.varint(topic.ordinal.value - start.value);
    out.varint(topic.deadline.value);
    out.string(topic.name);
    ++count;
    return true;
  });
  if (count == 0) {
    stored_[record.id].counts.erase(start);
    parts.push_back({topic_part_key(record.id, start), std::nullopt});
  } else {
    stored_[record.id].counts[start] = count;
    parts.push_back({topic_part_key(record.id, start), out.take()});
  }
}

void TopicParts::add_deletions(QueueId removed, Parts& parts) {
  if (const auto stored = stored_.extract(removed))
    for (const auto& [start, count] : stored.mapped().counts)
      parts.push_back({topic_part_key(removed, start), std::nullopt});
}

void TopicParts::expect(const queue::QueueRecord& record) {
  stored_[record.id].end = record.messages.top().next;
  missing_ += record.messages.size();
}

bool TopicParts::restore(std::string_view bytes, queue::Machine& machine) {
  ByteReader in(bytes);
  if (in.u8() != topic_part_version) return false;
  const QueueId id(in.varint());
  const Ordinal start(in.varint());
  if (!stored_.contains(id) || start != queue::segment_start(start, span_)) return false;
  const auto [part, is_new] = stored_[id].counts.emplace(start, 0);
  if (!is_new) return false;
  const queue::MessageList& messages = machine.find(id)->messages.top().messages;
  for (std::uint64_t lowest = 0; !in.at_end(); ++part->second) {
    const std::uint64_t offset = in.varint();
    const Stamp deadline(in.varint());
    const queue::RetainedTopic topic{in.string(), start.next(offset), deadline};
    if (!in.ok() || offset < lowest || offset >= span_) return false;
    lowest = offset + 1;
    if (messages.count(topic.ordinal, 1) == 0) continue;
    if (!machine.restore_topic(id, topic)) return false;
    --missing_;
  }
  return in.ok();
}

}  // namespace warren::queue_group
