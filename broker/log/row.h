// Row: what a stream's index knows about one batch, or about one message that was published alone.
// Plain value.
#pragma once

#include <cstdint>

#include "broker/base/ids.h"

namespace warren::log {

struct Row {
  Ordinal offset;  // of its first record
  // The number of its offsets. Fewer than the batch has if it began with duplicates. The stream
  // then has its last records.
  std::uint32_t records = 1;
  MessageId id;                    // its place in the group's log
  std::uint32_t size = 0;          // of the body
  std::uint32_t properties = 0;    // bytes of the properties and the native slice
  std::uint64_t timestamp_ms = 0;  // the batch's, or when the message arrived
  Stamp arrived;                   // retention uses this, so that no wall clock can shorten it
  std::uint32_t removed = 0;       // offsets whose records the cleaner has removed

  Ordinal end() const { return offset.next(records); }
  std::uint32_t stored_records() const { return records - removed; }
  bool operator==(const Row&) const = default;
};

}  // namespace warren::log
