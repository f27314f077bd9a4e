// TopicTable: which streams form which topic. A pure value that is cheap to copy: any thread.
// TopicEditor changes it, and topic_directory.h is the interface for reading it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "broker/catalog/topics/epoch_table.h"
#include "broker/catalog/topics/topic_commands.h"
#include "broker/routing/hash.h"
#include "broker/routing/persistent_map.h"

namespace warren::catalog {

struct TopicConfig;  // topic_settings.h

struct StreamPlace {
  QueueId stream;
  TopicId super_stream;  // 0: the stream is a topic of its own
  std::uint32_t partition = 0;
};

// Every super stream has a record. A plain stream has one only if it was altered or restored.
struct TopicRecord {
  struct ByPartition {
    using Key = std::uint32_t;
    static Key key(const StreamPlace& place) { return place.partition; }
    static std::uint64_t hash(const Key& key) { return routing::hash_mix(key, 0); }
  };

  std::string vhost, name;
  bool is_super_stream = false;
  TopicId id;
  std::uint32_t partition_count = 1;                            // never decreases
  routing::PersistentMap<StreamPlace, ByPartition> partitions;  // of a super stream
  std::shared_ptr<const TopicConfig> config;                    // may be null
};

struct TopicTable {
  struct ByName {
    struct Key {
      std::string_view vhost, name;
      bool is_super_stream = false;
      auto operator<=>(const Key&) const = default;
    };
    static Key key(const TopicRecord& topic) {
      return {topic.vhost, topic.name, topic.is_super_stream};
    }
    static std::uint64_t hash(const Key& key) {
      return routing::hash_octets(key.name, routing::hash_octets(key.vhost));
    }
  };
  struct ById {
    struct Key {
      std::string_view vhost;
      TopicId id;
      auto operator<=>(const Key&) const = default;
    };
    static Key key(const TopicRecord& topic) { return {topic.vhost, topic.id}; }
    static std::uint64_t hash(const Key& key) { return routing::hash_mix(key.id.high, key.id.low); }
  };
  struct ByStream {
    using Key = QueueId;
    static Key key(const StreamPlace& place) { return place.stream; }
    static std::uint64_t hash(const Key& key) { return routing::hash_mix(key.value, 0); }
  };

  routing::PersistentMap<TopicRecord, ByName> by_name;
  routing::PersistentMap<TopicRecord, ById> by_id;
  routing::PersistentMap<StreamPlace, ByStream> streams;  // all that have a name; derived
  EpochTable epochs;
};

}  // namespace warren::catalog
