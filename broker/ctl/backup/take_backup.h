// Takes one backup of a running cluster. docs/internals/backup-format.md explains why its steps, in
// this order, miss no message.
#pragma once

#include <cstdint>
#include <string>

#include "broker/ctl/backup/folder.h"

namespace warren::ctl::backup {

struct Taken {
  std::string name, cluster_id;
  std::uint64_t messages = 0, copied_bytes = 0;
  std::int64_t paused_ms = 0;
};

// REQUIRES: `folder` was opened to write.
Checked<Taken> take_backup(const Options& options, Folder& folder);

}  // namespace warren::ctl::backup
