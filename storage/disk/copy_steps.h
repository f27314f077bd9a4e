// Divides a copy (space_plan.h) into compactions of bounded size, between which deleted entries can
// be swept. A step empties some of the oldest blob files, and compacts only the tables that refer
// to them. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "storage/disk/space_plan.h"

namespace warren::storage {

struct KeyTable {
  std::string first_key, last_key;
  std::uint64_t bytes = 0;
  std::uint64_t oldest_file = 0;  // the oldest blob file that it refers to; 0 if there is none
  bool is_level_0 = false;        // such a table usually has keys of all groups
};

struct KeyRange {
  std::string first, last;  // both are empty for all keys
  bool operator==(const KeyRange&) const = default;
};

// Which blob files a copy still has to empty, by their numbers.
struct CopyProgress {
  std::uint64_t done_through = 0;
  std::uint64_t last_file = 0;
};

struct CopyStep {
  std::size_t files = 0;         // how many of the oldest files it empties
  std::uint64_t last_file = 0;   // the number of the newest of them
  std::vector<KeyRange> ranges;  // one for each compaction
};

// Returns nullopt if the copy is complete. With `trims_all`, the last step also covers the tables
// that do not refer to its files, so that their entries are trimmed.
std::optional<CopyStep> next_copy_step(const SpacePlanConfig& config, const SpaceUse& use,
                                       std::vector<KeyTable> tables, CopyProgress progress,
                                       bool trims_all);

}  // namespace warren::storage
