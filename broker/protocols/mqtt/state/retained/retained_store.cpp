#include "broker/protocols/mqtt/state/retained/retained_store.h"

#include "broker/base/check.h"
#include "broker/base/mqtt_slice.h"
#include "broker/protocols/mqtt/codec/topic.h"
#include "broker/protocols/mqtt/state/retained/topic_search.h"
#include "broker/queue/enqueue.h"
#include "broker/queue/ledger/removals.h"
#include "broker/queue/state/body_references.h"
#include "broker/queue/state/queue_record.h"

namespace warren::mqtt {

namespace {

// Names are in memory, so the limit on their number also limits their total size. These values are
// part of the log's meaning.
constexpr std::uint64_t average_topic_bytes = 128, spare_topic_bytes = 1u << 20;

}  // namespace

bool RetainedStore::has_room_for(std::uint64_t topics, std::uint64_t bytes) const {
  const std::uint64_t limit = *record_.settings->stream->max_keys;
  bytes += topics_.name_bytes();
  return topics_.size() + topics <= limit &&
         (bytes <= spare_topic_bytes || (bytes - spare_topic_bytes) / average_topic_bytes < limit);
}

void RetainedStore::drop(std::optional<Ordinal> ordinal, queue::Removal reason,
                         queue::Effects& effects) {
  if (!ordinal) return;
  const std::optional<queue::Message> message = record_.messages.find(*ordinal);
  CHECK(message.has_value(), "retained store {} has no message {}", record_.id, *ordinal);
  queue::remove_message(record_, message->id, reason);
  bodies_.release(message->id, effects);
}

std::string_view RetainedStore::key_of(std::string_view native) const {
  const auto slice = read_mqtt_slice(native);
  return slice ? slice->topic : std::string_view();
}

queue::IndexResult RetainedStore::add(const queue::Enqueue& command, std::uint32_t size,
                                      queue::Effects& effects) {
  using queue::IndexResult;
  const bool is_fenced = command.connection != nullptr && fences_.contains(*command.connection);
  if (is_fenced) return IndexResult::refused;
  const std::string_view topic =
      command.headers != nullptr ? command.headers->index_key(*this) : "";
  if (topic.empty() || topic.size() > RetainedTopics::max_name_bytes) return IndexResult::refused;
  if (size == 0) {
    drop(topics_.erase(topic), queue::Removal::compaction, effects);
    return IndexResult::deleted;
  }
  // Another message may have taken the room since the transaction was prepared. An open ledger
  // proves feature level 6.
  const bool is_admitted =
      command.restored != nullptr || (command.is_committed && record_.ledger.is_open());
  if (!is_admitted && !has_room_for(1, topic.size()) && !topics_.contains(topic)) {
    topics_.count_refusal();
    return IndexResult::refused;
  }
  // The message itself gets no deadline, because the leader would then try to expire it too.
  const Stamp deadline = record_.settings->deadline(command.ttl_ms, command.stamp);
  const queue::LevelNumber only;
  const Ordinal ordinal = record_.messages.next(only);
  record_.messages.append(only, {ordinal, command.message, size, command.properties, {}});
  drop(topics_.put({topic, ordinal, deadline}), queue::Removal::compaction, effects);
  return IndexResult::stored;
}

std::size_t RetainedStore::expire(Stamp now, std::size_t limit, queue::Effects& effects) {
  std::size_t dropped = 0;
  for (; dropped < limit; ++dropped) {
    const std::optional<RetainedTopic> topic = topics_.next_to_expire();
    if (!topic || !topic->has_expired(now)) break;
    drop(topics_.erase(topic->name), queue::Removal::expired, effects);
  }
  return dropped;
}

std::optional<Stamp> RetainedStore::next_deadline() const {
  const std::optional<RetainedTopic> topic = topics_.next_to_expire();
  return topic ? std::optional(topic->deadline) : std::nullopt;
}

queue::IndexMatches RetainedStore::search(const queue::IndexSearch& search) const {
  if (!is_valid_filter(search.filter)) return {};
  return search_topics(topics_, {search.filter, search.from, search.now, search.max_matches});
}

}  // namespace warren::mqtt
