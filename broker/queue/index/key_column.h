// KeyColumn: the order keys of a MessageList's messages, by ordinal. They are kept beside the
// list's blocks, so that a queue without keys stores and unpacks none. Owned by a MessageList;
// pure.
#pragma once

#include <absl/container/btree_map.h>

#include <cstddef>
#include <cstdint>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/order_key.h"

namespace warren::queue {

class KeyColumn {
 public:
  // A block has the ordinals [number * 64, number * 64 + 64), as in MessageList.
  static constexpr unsigned block_bits = 6;

  bool empty() const { return blocks_.empty(); }
  // REQUIRES: `ordinal` is above all others.
  void append(Ordinal ordinal, OrderKey key);
  // OrderKey() if the ordinal has none. The key of a removed message stays until retain().
  OrderKey find(Ordinal ordinal) const;
  // Frees the keys of that block whose bits are not set in `live`.
  void retain(std::uint64_t number, std::uint64_t live);

  std::size_t memory_bytes() const;

 private:
  struct Block {
    std::uint64_t present = 0;  // bit i is set if the block's i-th ordinal has a key
    std::vector<OrderKey> keys;
  };

  absl::btree_map<std::uint64_t, Block> blocks_;
  std::size_t capacity_ = 0;  // of all blocks, in keys
};

}  // namespace warren::queue
