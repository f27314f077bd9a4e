// Keys of headers' values: a hash instead of the value, for windows of duplicates, for streams that
// are compacted and for queues with x-order-key. Pure: any thread.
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
  explicit PropertyKeys(std::string_view properties, std::string_view native = {},
                        std::string_view routing_key = {})
      : properties_(properties), native_(native), routing_key_(routing_key) {}
  // A number and a string that reads the same are one key; a void value is none.
  queue::DuplicateKey key_of(std::string_view header) const override;
  std::string_view index_key(const queue::StreamIndex& index) const override;
  queue::OrderKey order_key(std::string_view source) const override;

 private:
  std::string_view properties_, native_, routing_key_;  // as queue::Content has them
};

}  // namespace warren::queue_group
