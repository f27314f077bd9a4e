// StatePart: one part of a group's snapshot. A snapshot writes those that have changed since the
// previous one. A plain value.
#pragma once

#include <optional>
#include <string>

namespace warren {

struct StatePart {
  std::string key;                    // see docs/internals/storage-format.md
  std::optional<std::string> octets;  // nothing: the part is deleted
};

}  // namespace warren
