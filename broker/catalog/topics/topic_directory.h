// Finds topics in a snapshot. A topic is a super stream, or a stream that is no partition of one. A
// lookup costs a few hash lookups and no allocation, so callers need no cache. Pure: any thread.
// Everything that it returns is valid as long as the snapshot.
// docs/internals/decisions/0053-topics.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/catalog/snapshot.h"
#include "broker/catalog/topics/topic_settings.h"

namespace warren::catalog {

// All replicas must use the same value.
inline constexpr std::uint32_t max_topic_partitions = 10'000;

class Topic {
 public:
  // A super stream, and a plain stream.
  Topic(const Snapshot& catalog, const TopicRecord& record);
  Topic(const Snapshot& catalog, const QueueInfo& stream);

  TopicId id() const { return id_; }
  const std::string& vhost() const { return plain_ != nullptr ? plain_->vhost : record_->vhost; }
  const std::string& name() const { return plain_ != nullptr ? plain_->name : record_->name; }
  bool is_super_stream() const { return plain_ == nullptr; }

  std::uint32_t partition_count() const { return plain_ != nullptr ? 1 : record_->partition_count; }
  // The partition's stream, with its id, name and group. Null if the number is out of range, or if
  // that stream was deleted: the other partitions then keep their numbers.
  const QueueInfo* partition(std::int64_t number) const;
  // The streams that exist, in the order of their partitions.
  std::vector<const QueueInfo*> streams() const;
  // The first of them. A topic always has one.
  const QueueInfo& first_stream() const;

  // For the retention that is in effect, call queue_settings() with a stream.
  const TopicSettings& settings() const;
  const TopicDefinition& definition() const;

 private:
  const Snapshot* catalog_;
  const TopicRecord* record_ = nullptr;  // may be null for a plain stream
  const QueueInfo* plain_ = nullptr;
  TopicId id_;
};

// True for 1 to 249 ASCII letters, digits, dots, underscores and hyphens, except "." and "..".
// Streams with other names are not topics.
bool is_topic_name(std::string_view name);

// These find nothing below `topics_level`.
std::optional<Topic> find_topic(const Snapshot& catalog, std::string_view vhost,
                                std::string_view name);
std::optional<Topic> find_topic(const Snapshot& catalog, std::string_view vhost, TopicId id);
// The topic that the stream belongs to.
std::optional<Topic> topic_of(const Snapshot& catalog, const QueueInfo& stream);
// Sorted by vhost and name. Without a vhost, the topics of all vhosts. It visits every stream.
std::vector<Topic> list_topics(const Snapshot& catalog,
                               std::optional<std::string_view> vhost = std::nullopt);

// The name that CreateTopic and ExtendTopic give to a partition's stream.
std::string partition_name(std::string_view topic, std::uint32_t number);
// The cluster's first id. Unlike Snapshot::cluster_id(), a forced recovery does not change it.
std::uint64_t original_cluster_id(const Snapshot& catalog);
// The 16 bytes in URL-safe base64 without padding, and its inverse.
std::string topic_id_text(TopicId id);
std::optional<TopicId> parse_topic_id(std::string_view text);

}  // namespace warren::catalog
