// The internal parameters with which backups are coordinated. Pure.
// docs/internals/backup-format.md.
#pragma once

#include "broker/catalog/commands/metadata_commands.h"
#include "broker/catalog/snapshot.h"

namespace warren::catalog {

constexpr Level backup_level{3};

// When the last complete backup ended, in seconds since the epoch.
inline constexpr char last_backup_parameter[] = "backup/last";
// While it exists, no message that was dead-lettered, shovelled or moved is removed from its
// source. A backup keeps changing its value, and the nodes delete it if that stops.
inline constexpr char transfer_pause_parameter[] = "backup/pause";

// Null unless transfers are paused.
inline const ParameterInfo* transfer_pause(const Snapshot& catalog) {
  return catalog.parameters().find({"", internal_component, transfer_pause_parameter});
}

}  // namespace warren::catalog
