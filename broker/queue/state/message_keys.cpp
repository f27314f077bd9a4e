// The encoding has two lists, each after its length: the differences of the ordinals with their
// keys, and the ids of the delayed messages with their keys.
#include "broker/queue/state/message_keys.h"

#include <cstddef>
#include <cstdint>
#include <utility>

#include "broker/base/codec.h"
#include "broker/base/ids.h"
#include "broker/queue/moves/id_map.h"
#include "broker/queue/state/duplicate_key_codec.h"
#include "broker/queue/state/duplicate_window.h"

namespace warren::queue {

template <typename Map>
void MessageKeys::add_to(Map& messages, typename Map::key_type message, const DuplicateKey& key) {
  if (size() < max_keys && messages.try_emplace(message, key).second) ++counts_[key];
}

template <typename Map>
void MessageKeys::erase_from(Map& messages, typename Map::key_type message) {
  const auto erased = messages.extract(message);
  if (!erased) return;
  if (const auto count = counts_.find(erased.mapped()); --count->second == 0) counts_.erase(count);
}

void MessageKeys::add(Ordinal message, const DuplicateKey& key) {
  add_to(listed_, message, key);
}

void MessageKeys::add(MessageId delayed, const DuplicateKey& key) {
  add_to(delayed_, delayed, key);
}

void MessageKeys::make_ready(MessageId delayed, Ordinal message) {
  if (const auto due = delayed_.extract(delayed)) listed_.emplace(message, due.mapped());
}

void MessageKeys::erase(Ordinal message) {
  erase_from(listed_, message);
}

void MessageKeys::erase(MessageId delayed) {
  erase_from(delayed_, delayed);
}

std::size_t MessageKeys::memory_bytes() const {
  constexpr std::size_t bytes_per_key = 64;  // in two trees whose nodes are partly filled
  return size() * bytes_per_key;
}

void MessageKeys::encode(ByteWriter& out) const {
  out.varint(listed_.size());
  Ordinal before;
  for (const auto& [ordinal, key] : listed_) {
    out.varint(ordinal.value - std::exchange(before, ordinal).value);
    encode_key(out, key);
  }
  out.varint(delayed_.size());
  for (const auto& [id, key] : delayed_) {
    encode_message_id(out, id);
    encode_key(out, key);
  }
}

bool MessageKeys::decode(ByteReader& in) {
  const std::uint64_t listed = in.varint();
  Ordinal ordinal;
  for (std::uint64_t i = 0; i < listed && in.ok(); ++i) {
    ordinal.value += in.varint();
    add(ordinal, decode_key(in));
  }
  const std::uint64_t delayed = in.varint();
  for (std::uint64_t i = 0; i < delayed && in.ok(); ++i) {
    const MessageId id = decode_message_id(in);
    add(id, decode_key(in));
  }
  return in.ok() && !empty() && listed_.size() == listed && delayed_.size() == delayed;
}

}  // namespace warren::queue
