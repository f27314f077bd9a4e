#include "broker/protocols/mqtt/state/retained/retained_store.h"

#include "broker/base/check.h"

namespace warren::queue {

namespace {

// Names are in memory, so the limit on their number also limits their total size. These values are
// part of the log's meaning.
constexpr std::uint64_t average_topic_bytes = 128, spare_topic_bytes = 1u << 20;

bool has_room_for_topic(const QueueRecord& record, std::string_view topic) {
  const RetainedTopics& topics = *record.retained;
  const std::uint64_t limit = *record.settings->stream->max_topics;
  const std::uint64_t bytes = topics.name_bytes() + topic.size();
  return topics.size() < limit &&
         (bytes <= spare_topic_bytes || (bytes - spare_topic_bytes) / average_topic_bytes < limit);
}

void drop_retained(QueueRecord& record, std::optional<Ordinal> ordinal, BodyReferences& bodies,
                   Effects& effects) {
  if (!ordinal) return;
  const std::optional<Message> message = record.messages.find(*ordinal);
  CHECK(message.has_value(), "retained store {} has no message {}", record.id, *ordinal);
  record.messages.erase(message->id);
  bodies.release(message->id, effects);
}

}  // namespace

RetainResult retain_message(QueueRecord& record, const Enqueue& command, std::uint32_t size,
                            BodyReferences& bodies, Effects& effects) {
  if (command.is_fenced) return RetainResult::refused;
  RetainedTopics& topics = *record.retained;
  const std::string_view topic = command.headers != nullptr ? command.headers->mqtt_topic() : "";
  if (topic.empty() || topic.size() > RetainedTopics::max_name_bytes) return RetainResult::refused;
  if (size == 0) {
    drop_retained(record, topics.erase(topic), bodies, effects);
    return RetainResult::deleted;
  }
  if (command.restored == nullptr && !has_room_for_topic(record, topic) &&
      !topics.contains(topic)) {
    topics.count_refusal();
    return RetainResult::refused;
  }
  // The message itself gets no deadline, because the leader would then try to expire it too.
  const Stamp deadline = record.settings->deadline(command.ttl_ms, command.stamp);
  const Ordinal ordinal = record.messages.next(LevelNumber());
  record.messages.append(LevelNumber(), {ordinal, command.message, size, command.properties, {}});
  drop_retained(record, topics.put({topic, ordinal, deadline}), bodies, effects);
  return RetainResult::stored;
}

std::size_t expire_retained(QueueRecord& record, Stamp now, std::size_t limit,
                            BodyReferences& bodies, Effects& effects) {
  std::size_t dropped = 0;
  for (; dropped < limit; ++dropped) {
    const std::optional<RetainedTopic> topic = record.retained->next_to_expire();
    if (!topic || !topic->has_expired(now)) break;
    drop_retained(record, record.retained->erase(topic->name), bodies, effects);
  }
  return dropped;
}

}  // namespace warren::queue
