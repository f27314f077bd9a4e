// Restores a backup, or a part of it, through the HTTP API of a running cluster. It checks the
// target and every file that it needs before it changes anything. It resumes an unfinished restore
// of the same selection, and continues by itself after a failover. With --dry-run, both functions
// return after their checks.
#pragma once

#include <cstdint>
#include <string>

#include "broker/ctl/backup/folder.h"
#include "broker/ctl/backup/restore/restore_plan.h"

namespace warren::ctl::backup {

struct Restored {
  std::string backup;
  std::uint64_t messages = 0, expired = 0, paused_shovels = 0, queues = 0;
};

// Forgets an unfinished restore, and so unlocks its topics. What it has written stays.
Checked<> abandon_restore(const Options& options, const Selection& selection);

// Without --backup, the backup of an unfinished restore is used instead of `name`.
Checked<Restored> restore_backup(const Options& options, const Folder& folder,
                                 const std::string& name, const Selection& selection);

}  // namespace warren::ctl::backup
