// Turns a backup's record of a replicated part into the command that restores it. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "broker/queue/backup/backup_records.h"
#include "broker/queue/client_command.h"

namespace warren::queue {

// `target` is the new id of the record's queue. Returns nothing if the record has no valid part id.
// REQUIRES: its kind is part_state.
inline std::optional<PartCommand> restore_command(const IndexRecord& record, QueueId target) {
  if (record.number == 0 || record.number > UINT8_MAX) return std::nullopt;
  return PartCommand{{}, static_cast<PartId>(record.number), std::string(record.text), target};
}

}  // namespace warren::queue
