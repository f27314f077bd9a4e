// The command that pauses or resumes a queue's deliveries, and the catalog's record of a pause.
// Pure values. docs/internals/decisions/0045-pauses-and-storage-limits.md.
#pragma once

#include <cstdint>
#include <string>

#include "broker/base/ids.h"

namespace warren::catalog {

// Pausing a paused queue keeps the first pause. The outcome names the queue. Needs `pauses_level`.
struct PauseQueue {
  std::string vhost, name;
  bool paused = true;
  std::string user;
  std::uint64_t wall_ms = 0;
};

struct QueuePause {
  QueueId id;
  CatalogIndex index;  // of the entry that began the pause
  std::string user;
  std::uint64_t wall_ms = 0;
};

}  // namespace warren::catalog
