// Restores a backup, or a part of it, through the HTTP API of a running cluster. It checks the
// target and every file that it needs before it changes anything.
#pragma once

#include <cstdint>
#include <string>

#include "broker/ctl/backup/folder.h"
#include "broker/ctl/backup/restore/restore_plan.h"

namespace warren::ctl::backup {

struct Restored {
  std::uint64_t messages = 0, paused_shovels = 0;
};

Checked<Restored> restore_backup(const Options& options, const Folder& folder,
                                 const std::string& name, const Selection& selection);

}  // namespace warren::ctl::backup
