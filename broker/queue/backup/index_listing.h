// Lists the messages of a group for a backup, page by page. The machine may change between pages.
// A message can go from prepared to delayed to ready to dead, and the listing follows that order,
// so it cannot miss a message that stays in the group. Any replica can continue a listing. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "broker/base/standstills.h"
#include "broker/queue/backup/backup_records.h"
#include "broker/queue/state/machine.h"

namespace warren::queue {

struct IndexPage {
  std::string records;  // encoded IndexRecords
  std::string cursor;   // empty after the last page
};

// Visits about `limit` messages and queues. `wall_ahead_ms` and `standstills` together convert the
// group's time to the wall clock. REQUIRES: limit > 0.
IndexPage list_index(const Machine& machine, const BackupRead& read, std::int64_t wall_ahead_ms,
                     std::size_t limit, const Standstills& standstills = no_standstills);

}  // namespace warren::queue
