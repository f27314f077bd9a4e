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

#include <algorithm>
#include <optional>
#include <set>
#include <string>

#include "broker/base/codec.h"
#include "broker/queue/state/queue_record.h"

namespace warren::mqtt {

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

TopicParts::TopicParts(const queue::QueueRecord& record, std::uint64_t segment_span)
    : record_(record), span_(std::min(segment_span, max_span)), end_(record.messages.top().next) {}

void TopicParts::add_all(const RetainedTopics& topics, Parts& parts) const {
  TopicParts nothing_stored(record_, span_);
  nothing_stored.end_ = Ordinal();
  nothing_stored.add_changes(topics, true, parts);
}

void TopicParts::add_changes(const RetainedTopics& topics, bool everything, Parts& parts) {
  const queue::Level& level = record_.messages.top();
  std::set<Ordinal> starts;
  for (const auto& [start, count] : counts_)
    if (everything || level.messages.count(start, span_) <= count / 2) starts.insert(start);
  for (auto message = level.messages.first(end_); message;) {
    const Ordinal start = queue::segment_start(message->ordinal, span_);
    starts.insert(start);
    message = level.messages.first(start.next(span_));
  }
  for (const Ordinal start : starts)
    write(topics, start, parts);
  end_ = level.next;
}

void TopicParts::write(const RetainedTopics& topics, Ordinal start, Parts& parts) {
  ByteWriter out;
  out.u8(topic_part_version);
  out.varint(record_.id.value);
  out.varint(start.value);
  std::uint64_t count = 0;
  topics.visit_by_ordinal(start, [&](const RetainedTopic& topic) {
    if (topic.ordinal >= start.next(span_)) return false;
    out.varint(topic.ordinal.value - start.value);
    out.varint(topic.deadline.value);
    out.string(topic.name);
    ++count;
    return true;
  });
  if (count == 0) {
    counts_.erase(start);
    parts.push_back({topic_part_key(record_.id, start), std::nullopt});
  } else {
    counts_[start] = count;
    parts.push_back({topic_part_key(record_.id, start), out.take()});
  }
}

void TopicParts::add_deletions(Parts& parts) const {
  for (const auto& [start, count] : counts_)
    parts.push_back({topic_part_key(record_.id, start), std::nullopt});
}

QueueId TopicParts::store_of(std::string_view bytes) {
  ByteReader in(bytes);
  in.u8();  // the version
  return QueueId(in.varint());
}

bool TopicParts::restore(std::string_view bytes, RetainedTopics& topics) {
  ByteReader in(bytes);
  if (in.u8() != topic_part_version) return false;
  const QueueId id(in.varint());
  const Ordinal start(in.varint());
  if (id != record_.id || start != queue::segment_start(start, span_)) return false;
  const auto [part, is_new] = counts_.emplace(start, 0);
  if (!is_new) return false;
  const queue::MessageList& messages = record_.messages.top().messages;
  for (std::uint64_t lowest = 0; !in.at_end(); ++part->second) {
    const std::uint64_t offset = in.varint();
    const Stamp deadline(in.varint());
    const RetainedTopic topic{in.string(), start.next(offset), deadline};
    if (!in.ok() || offset < lowest || offset >= span_) return false;
    lowest = offset + 1;
    if (messages.count(topic.ordinal, 1) == 0) continue;
    if (topic.name.empty() || topic.name.size() > RetainedTopics::max_name_bytes ||
        topics.put(topic).has_value())
      return false;
  }
  return in.ok();
}

}  // namespace warren::mqtt
