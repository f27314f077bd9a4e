// IdMap: maps the ids that messages have in one group to those of their copies in another.
// Neighbouring slots that stay neighbours share one item. Pure value.
#pragma once

#include <absl/container/btree_map.h>

#include <cstdint>
#include <optional>

#include "broker/base/codec.h"
#include "broker/base/ids.h"

namespace warren::queue {

class IdMap {
 public:
  // REQUIRES: `from` is not mapped.
  void add(MessageId from, MessageId to);
  std::optional<MessageId> find(MessageId from) const;

  void encode(ByteWriter& out) const;
  // Returns false if malformed. REQUIRES: an empty map.
  bool decode(ByteReader& in);

 private:
  struct Run {
    MessageId to;
    std::uint32_t count = 0;
  };
  absl::btree_map<MessageId, Run> runs_;
};

void encode_message_id(ByteWriter& out, MessageId id);
MessageId decode_message_id(ByteReader& in);

}  // namespace warren::queue
