// StreamTrim: deletes the records of a stream below an offset. It is the payload of a command for
// the part `stream_bounds_part_id`. Pure value.
//
//   | stream varint | offset varint, plus 1; 0 for the stream's end |
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/base/ids.h"

namespace warren::queue {

struct StreamTrim {
  QueueId stream;
  std::optional<Ordinal> below;  // nothing: all records

  std::string encode() const;
  // Returns nothing if malformed.
  static std::optional<StreamTrim> decode(std::string_view payload);
};

}  // namespace warren::queue
