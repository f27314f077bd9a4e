// BackupChores: deletes what an interrupted backup or restore has left in the catalog. Every node
// does this while it has its lease. Owned by NodeJobs; lives on its reactor.
#pragma once

#include <string>

#include "broker/node/backup/restore_cleanup.h"
#include "broker/node/jobs/catalog_writer.h"

namespace warren {

class BackupChores {
 public:
  void poll(const catalog::Snapshot& catalog, const runtime::Scheduler& clock,
            CatalogWriter& writer);

 private:
  bool is_pause_abandoned(const catalog::Snapshot& catalog, BootTime now);

  std::string pause_value_;
  BootTime pause_renewed_{0};
  RestoreCleanup restores_;
};

}  // namespace warren
