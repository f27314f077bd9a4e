// The leader epochs by which Kafka's clients notice that a stream was truncated, and the commands
// that change them. Pure values. EpochEditor applies the commands, and leader_epochs.h reads the
// table. docs/internals/decisions/0063-leader-epochs.md.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/ids.h"
#include "broker/routing/hash.h"
#include "broker/routing/persistent_map.h"

namespace warren::catalog {

struct EpochStart {
  std::uint32_t epoch = 0;
  Ordinal offset;
  bool operator==(const EpochStart&) const = default;
};

struct StreamEpochs {
  QueueId stream;
  std::vector<EpochStart> starts;  // both fields rise, and the first offset is 0
};

// The next stream with the name of a deleted one starts with at least this epoch.
struct DeletedStream {
  std::uint64_t name_hash = 0;
  std::uint32_t next_epoch = 0;
};

// A forced recovery may have truncated the stream, and its new epoch has no start yet.
struct Truncation {
  QueueId stream;
  Stamp time;  // by the wall clock
};

// The name of a topic or a stream that Kafka's clients cannot use while the journal exists.
struct RestoreLock {
  std::string vhost, name;
  std::string journal;  // the name of an internal parameter
};

// Adds the locks. With a time, it also begins an epoch, which is higher than `saved_epoch`.
// Error: 404 if a journal does not exist.
struct LockForRestore {
  std::vector<RestoreLock> locks;
  Stamp time;  // by the wall clock
  std::uint32_t saved_epoch = 0;
};

// Starts the cluster's latest epoch in each of these streams. Missing ones are ignored.
struct StartEpochs {
  struct Stream {
    QueueId stream;
    Ordinal offset;
    // The epochs in a backup. Without them, the stream is ignored unless it has a Truncation.
    std::optional<std::vector<EpochStart>> saved;
  };
  std::vector<Stream> streams;
};

struct EpochTable {
  struct ByStream {
    using Key = QueueId;
    static Key key(const auto& item) { return item.stream; }
    static std::uint64_t hash(const Key& key) { return routing::hash_mix(key.value, 0); }
  };
  struct ByNameHash {
    using Key = std::uint64_t;
    static Key key(const DeletedStream& stream) { return stream.name_hash; }
    static std::uint64_t hash(const Key& key) { return key; }
  };
  struct ByName {
    struct Key {
      std::string_view vhost, name;
      auto operator<=>(const Key&) const = default;
    };
    static Key key(const RestoreLock& lock) { return {lock.vhost, lock.name}; }
    static std::uint64_t hash(const Key& key) {
      return routing::hash_octets(key.name, routing::hash_octets(key.vhost));
    }
  };

  std::uint32_t latest = 0;   // of a restore or a recovery
  std::uint32_t highest = 0;  // of all; while it is 0, the maps are empty
  routing::PersistentMap<StreamEpochs, ByStream> streams;  // all others have only epoch 0
  routing::PersistentMap<Truncation, ByStream> truncations;
  routing::PersistentMap<RestoreLock, ByName> locks;
  // When the first is full, it replaces the second.
  routing::PersistentMap<DeletedStream, ByNameHash> deleted, deleted_earlier;
};

}  // namespace warren::catalog
