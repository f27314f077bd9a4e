// BackupChores: deletes what an interrupted backup or restore has left in the catalog. Every node
// does this while it has its lease. Owned by NodeJobs; lives on its reactor.
#pragma once

#include <string>

#include "broker/catalog/backup_parameters.h"
#include "broker/node/backup/restore_cleanup.h"
#include "broker/node/jobs/catalog_writer.h"

namespace warren {

class BackupChores {
 public:
  void poll(const catalog::Snapshot& catalog, const runtime::Scheduler& clock,
            CatalogWriter& writer);

 private:
  struct Pause {
    const char* parameter = nullptr;
    std::string value{};
    BootTime renewed{0};

    bool is_abandoned(const catalog::Snapshot& catalog, BootTime now);
  };

  Pause transfers_{catalog::transfer_pause_parameter}, trims_{catalog::trim_pause_parameter};
  RestoreCleanup restores_;
};

}  // namespace warren
