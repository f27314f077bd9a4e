// Counts the messages that a restore has brought back. A queue confirms them all, but drops those
// that have expired or exceed a limit afterwards. Blocking: any thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/ctl/backup/restore/saved_records.h"

namespace warren::ctl::backup {

// True if a length limit makes the queue drop its oldest messages. `queue` is its row in the HTTP
// API.
bool drops_oldest(const boost::json::value& queue);

struct Arrivals {
  std::uint64_t restored = 0;
  std::uint64_t expired = 0;  // as they would have in the original queue
  // Each names a queue and the setting that has dropped its messages, or will do so early.
  std::vector<std::string> losses, warnings;
};

// Times of the node's wall clock.
struct RestorePeriod {
  std::uint64_t started_ms = 0, ended_ms = 0;
};

// REQUIRES: all records are confirmed, and the limits apply.
Checked<Arrivals> count_arrivals(const Options& options, const RestorePlan& plan,
                                 const SavedRecords& records, RestorePeriod period);

}  // namespace warren::ctl::backup
