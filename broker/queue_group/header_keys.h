// Keys of headers' values: 128 bits of a hash instead of the value, for windows of duplicates and
// for streams that are compacted. Pure: any thread.
#pragma once

#include <string_view>

#include "broker/queue/stream/stream_keys.h"

namespace warren::queue_group {

// Hashed well enough that two texts never meet: a key that another has used is a message lost.
queue::DuplicateKey key_of_text(std::string_view text);

// Every replica reads the keys of a compacted stream from the message as it applies its entry, so
// that whoever published it need not know of them. So two builds must agree on each octet of what
// is hashed. Views the properties.
class PropertyKeys final : public queue::HeaderKeys {
 public:
  explicit PropertyKeys(std::string_view properties, std::string_view native = {})
      : properties_(properties), native_(native) {}
  // A number and a string that reads the same are one key; a void value is none.
  queue::DuplicateKey key_of(std::string_view header) const override;
  std::string_view index_key(const queue::StreamIndex& index) const override;

 private:
  std::string_view properties_, native_;  // as queue::Content has them
};

}  // namespace warren::queue_group
