// SlotFilter: a Bloom filter of the messages that streams refer to. It takes at most 8 MiB, in
// which ten million messages give 5 % false positives. Owned by an EntryTrimmer; pure.
#pragma once

#include <cstdint>
#include <vector>

#include "broker/base/ids.h"

namespace warren::queue_group {

class SlotFilter {
 public:
  void add(QueueId stream, MessageId id);
  // Frees the memory that the messages do not need. Call it after the last add().
  void shrink();
  bool may_contain(QueueId stream, MessageId id) const;

 private:
  std::vector<std::uint64_t> words_;  // none, or a power of two
  std::uint64_t count_ = 0;
};

}  // namespace warren::queue_group
