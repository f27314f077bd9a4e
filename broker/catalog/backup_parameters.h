// The internal parameters with which backups and restores are coordinated. Pure.
// docs/internals/backup-format.md.
#pragma once

#include "broker/catalog/commands/metadata_commands.h"
#include "broker/catalog/snapshot.h"

namespace warren::catalog {

constexpr Level backup_level{3};

// When the last complete backup ended, in seconds since the epoch.
inline constexpr char last_backup_parameter[] = "backup/last";
// While it exists, no message is dead-lettered, shovelled or moved. A backup keeps changing its
// value, and the nodes delete it if that stops.
inline constexpr char transfer_pause_parameter[] = "backup/pause";
// While its value keeps changing, the cleaner leaves compacted topics alone. It is never deleted.
inline constexpr char cleaner_pause_parameter[] = "backup/cleaner";
// While it exists, Kafka's DeleteRecords is refused. It is renewed like transfer_pause_parameter.
inline constexpr char trim_pause_parameter[] = "backup/trims";

// It exists while a full restore runs, which keeps changing its value. The nodes delete it if that
// stops.
inline constexpr char restore_lease_parameter[] = "restore/lease";
// Begins the name of an unfinished restore's journal: an object of warrenctl, to which the node
// adds the member below, in seconds since the epoch.
inline constexpr char restore_journal_prefix[] = "restore/journal/";
inline constexpr char restore_journal_time[] = "written_at";

inline bool are_trims_paused(const Snapshot& catalog) {
  return catalog.parameters().find({"", internal_component, trim_pause_parameter}) != nullptr;
}

// Null unless transfers are paused.
inline const ParameterInfo* transfer_pause(const Snapshot& catalog) {
  return catalog.parameters().find({"", internal_component, transfer_pause_parameter});
}

// A pause begins with a short phase in which no transfer starts, but those under way still finish,
// so that their messages are not in two queues. Its value then has this as its first key. Versions
// that do not know the key skip that phase.
inline constexpr char finishing_transfers_key[] = "finishing";

// True after that phase: no transferred message may be removed from its source.
inline bool are_transfers_held(const Snapshot& catalog) {
  const ParameterInfo* pause = transfer_pause(catalog);
  constexpr std::size_t key_offset = 2;  // after the brace and the quote
  return pause != nullptr && pause->value.find(finishing_transfers_key) != key_offset;
}

}  // namespace warren::catalog
