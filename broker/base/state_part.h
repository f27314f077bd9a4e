// StatePart: one part of a group's snapshot. A snapshot writes those that have changed since the
// previous one. A plain value.
#pragma once

#include <functional>
#include <optional>
#include <string>

namespace warren {

struct StatePart {
  std::string key;                    // see docs/internals/storage-format.md
  std::optional<std::string> octets;  // nothing: the part is deleted
};

// Reads one part of a group's durable snapshot, on any thread. Returns nothing if the part is
// missing or damaged.
using PartReader = std::function<std::optional<std::string>(const std::string& key)>;

}  // namespace warren
