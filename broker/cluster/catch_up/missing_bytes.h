// A leader's estimate of the bytes that a member still lacks. It compares the sizes of their states
// and counts entries, so it reads nothing from the disk. Pure.
#pragma once

#include <cstdint>

#include "broker/queue/state/live_entries.h"
#include "raft/types.h"

namespace warren::cluster {

// A group as its leader has it.
struct GroupExtent {
  const queue::LiveEntries& live;
  std::uint64_t stored_bytes = 0;      // of all live entries
  raft::Index first, commit;           // of the contiguous log
  std::uint64_t mean_entry_bytes = 0;  // in that log; 0 if unknown
};

struct MemberPosition {
  raft::Index held;  // it has applied, staged or logged what it needs up to this entry
  bool takes_snapshot = false;
  // Its own state, and what it has received beyond that.
  raft::Index applied{};
  std::uint64_t stored_bytes = 0, live_entries = 0, staged_bytes = 0;
};

// From the log a member gets every entry, but with a snapshot only those that are still live.
std::uint64_t missing_bytes(const GroupExtent& group, MemberPosition member);

}  // namespace warren::cluster
