// The commands that create, extend, alter and delete a topic. All need `topics_level`. Pure values.
// docs/internals/decisions/0053-topics.md.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/ids.h"

namespace warren::catalog {

// Unique in a vhost. A topic that is created again gets a new id; a restored one keeps its id.
struct TopicId {
  std::uint64_t high = 0, low = 0;

  explicit operator bool() const { return high != 0 || low != 0; }
  auto operator<=>(const TopicId&) const = default;
};

// As the client wrote it. The sender of a command checks it with check_topic_settings().
struct TopicSetting {
  std::string name, value;
  bool operator==(const TopicSetting&) const = default;
};

// Everything that was specified for a topic, besides its partitions.
struct TopicDefinition {
  std::vector<TopicSetting> settings;  // sorted by name
  // Set only by CreateTopic. It applies if no setting or policy limits the age. Below 0: no limit.
  std::optional<std::int64_t> default_retention_ms;
  bool operator==(const TopicDefinition&) const = default;
};

// Creates a direct exchange, the streams NAME-0, NAME-1, ... and their bindings, or nothing. If the
// topic exists, the outcome is not `created`. The entry takes one catalog index for each partition.
// Errors: 403, an invalid name; 404, no vhost; 405, an exchange or a queue has one of the names;
// 406, an invalid number of partitions, the vhost's queue limit, or unchecked_route_error().
struct CreateTopic {
  std::string vhost, name;
  std::uint32_t partitions = 1;
  TopicDefinition definition;
  std::vector<NodeId> leaders;  // empty, or the preferred leader of each partition
  // If set, only exchanges and queues with these names may have the topic as their alternate or
  // dead-letter exchange. Needs `guarded_topics_level`.
  std::optional<std::vector<std::string>> checked_sources;
};

// Adds partitions. If the topic no longer has `from` of them, the outcome is not `created`.
// Errors: as for CreateTopic; 404 also if the topic does not exist; 530 for a plain stream.
struct ExtendTopic {
  std::string vhost, name;
  TopicId id;
  std::uint32_t from = 0, to = 0;
  std::vector<NodeId> leaders;  // empty, or the preferred leader of each new partition
};

// Error: 404.
struct AlterTopic {
  std::string vhost, name;
  TopicId id;
  std::vector<TopicSetting> set;
  std::vector<std::string> erased;
  bool erases_others = false;  // only `set` remains
};

// Deletes the streams, and the exchange of a super stream. Errors: 404; 405 if the topic does not
// have that many streams, so that none is deleted whose permissions the sender has not checked.
struct DeleteTopic {
  std::string vhost, name;
  TopicId id;
  std::uint32_t streams = 0;
};

// Completes a topic whose streams and exchange were imported. It changes neither a partition nor a
// definition that the topic already has. Error: 404 if the exchange or plain stream is missing.
struct ImportTopic {
  std::string vhost, name;
  TopicId id;  // 0: the topic keeps its id
  // The streams of a super stream, with an empty name for a missing one. Empty for a plain stream.
  std::vector<std::string> partitions;
  TopicDefinition definition;
};

}  // namespace warren::catalog
