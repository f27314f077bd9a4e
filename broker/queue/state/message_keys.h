// MessageKeys: the deduplication keys of the messages that a queue has, for a queue in which a key
// ends with its message. Ordinals identify the messages, because they survive a move to another
// group. A delayed message has none yet, and is known by its id. Feature level 6. Owned by a
// QueueRecord; pure, deterministic.
#pragma once

#include <absl/container/btree_map.h>

#include <cstddef>
#include <cstdint>

#include "broker/base/codec.h"
#include "broker/base/ids.h"
#include "broker/queue/state/duplicate_window.h"

namespace warren::queue {

class MessageKeys {
 public:
  // Bounds the queue's record. The key of a further message is ignored, so it drops no other.
  static constexpr std::size_t max_keys = 1'000'000;

  bool contains(const DuplicateKey& key) const { return counts_.contains(key); }
  std::size_t size() const { return listed_.size() + delayed_.size(); }
  bool empty() const { return size() == 0; }
  const absl::btree_map<Ordinal, DuplicateKey>& listed() const { return listed_; }
  const absl::btree_map<MessageId, DuplicateKey>& delayed() const { return delayed_; }

  // Several messages may have one key, because dead letters and restored messages are never
  // dropped.
  void add(Ordinal message, const DuplicateKey& key);
  void add(MessageId delayed, const DuplicateKey& key);
  void make_ready(MessageId delayed, Ordinal message);

  // These do nothing for a message without a key.
  void erase(Ordinal message);
  void erase(MessageId delayed);

  std::size_t memory_bytes() const;
  void encode(ByteWriter& out) const;
  // Returns false if malformed. REQUIRES: empty().
  bool decode(ByteReader& in);

 private:
  template <typename Map>
  void add_to(Map& messages, typename Map::key_type message, const DuplicateKey& key);
  template <typename Map>
  void erase_from(Map& messages, typename Map::key_type message);

  absl::btree_map<Ordinal, DuplicateKey> listed_;
  absl::btree_map<MessageId, DuplicateKey> delayed_;
  absl::btree_map<DuplicateKey, std::uint32_t> counts_;  // of the messages with each key
};

}  // namespace warren::queue
