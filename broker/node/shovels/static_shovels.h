// StaticShovels: runs the shovels of this node's configuration, and records their status in the
// catalog, so that every node can list them. As in RabbitMQ, each node runs its own. Owned by
// NodeJobs; lives on its reactor.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/catalog/snapshot.h"
#include "broker/config/settings.h"
#include "broker/jobs/owner.h"
#include "broker/node/jobs/catalog_writer.h"
#include "broker/runtime/reactor.h"
#include "broker/shovel/shovel.h"

namespace warren {

class StaticShovels {
 public:
  // Starts the shovels. REQUIRES: check_static_shovels() accepts the settings.
  StaticShovels(runtime::Reactor& reactor, const config::Settings& settings,
                const std::string& cluster_name, shovel::Shovel::LocalBroker local,
                const std::shared_ptr<shovel::Budget>& budget);

  // Writes each status that has changed, and deletes those of shovels and nodes that are gone.
  void report(const catalog::Snapshot& catalog, const jobs::Owner& self, CatalogWriter& writer);

 private:
  struct Running {
    std::string key;
    shovel::Shovel shovel;
    BootTime reported{0};
  };

  void remove_outdated(const catalog::Snapshot& catalog, CatalogWriter& writer);

  runtime::Reactor& reactor_;
  const std::string node_;
  std::vector<Running> running_;
  CatalogIndex checked_;  // the catalog index at which nothing was outdated
};

}  // namespace warren
