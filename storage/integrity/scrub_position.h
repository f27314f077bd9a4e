// The position of a pass over the store, in a small file beside RocksDB's, so that the pass
// continues after a restart. It is only a hint: it is not synced, errors are ignored, and a resumed
// pass is followed at once by a complete one. Older versions ignore the file. Any thread that may
// block.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "raft/types.h"

namespace warren::storage {

// A pass visits the tables in the order of their numbers, and then the groups from the highest.
struct ScrubPosition {
  std::uint64_t table = 0;  // the number of the last table that was verified
  raft::GroupId group;
  raft::Index index;  // where `group` continues; 0 while no entry has been read
  bool operator==(const ScrubPosition&) const = default;
};

// Returns nullopt if the file is missing or damaged.
std::optional<ScrubPosition> read_scrub_position(const std::string& path);
// Nullopt deletes the file.
void write_scrub_position(const std::string& path, const std::optional<ScrubPosition>& position);

}  // namespace warren::storage
