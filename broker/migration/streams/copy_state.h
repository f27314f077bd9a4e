// CopyState: the part of a stream's checkpoint that keeps its offsets. Plain value.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "broker/migration/streams/offset_map.h"
#include "broker/migration/types.h"

namespace warren::migration {

// A consumer's offset when it was last copied, and its translation.
struct CopiedOffset {
  std::uint64_t source = 0, destination = 0;
  bool operator==(const CopiedOffset&) const = default;
};
using CopiedOffsets = std::map<std::string, CopiedOffset>;

struct CopyState {
  std::uint64_t id = 0;     // 0 until the copy begins, and for one that renumbers the records
  std::uint64_t start = 0;  // the destination already had the offsets below this one
  OffsetMap map;
  // Others have written between the copied records, so the map has ended.
  bool is_mixed = false;
  CopiedOffsets offsets, tags;  // see Tracking

  // For a Warren.
  std::uint64_t shift = 0;  // is added to each offset
  CopiedOffsets groups;     // of Kafka's groups
  bool has_rows = false;
  bool has_others = false;                      // it had other records before the first copied one
  std::optional<std::uint64_t> displaced_from;  // the first record that has not kept its offset

  // For a RabbitMQ.
  std::uint64_t read_back = 0;  // its offsets below this one have been compared

  json::object to_json() const;
  static CopyState of(const json::value& saved);
};

}  // namespace warren::migration
