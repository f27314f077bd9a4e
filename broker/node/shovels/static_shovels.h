// StaticShovels: runs the shovels of this node's configuration, and records their status in the
// catalog, so that every node can list them. As in RabbitMQ, each node runs its own. Owned by
// NodeJobs; lives on its reactor.
#pragma once

#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <vector>

#include "broker/catalog/snapshot.h"
#include "broker/config/settings.h"
#include "broker/jobs/owner.h"
#include "broker/node/jobs/catalog_writer.h"
#include "broker/node/jobs/stored_position.h"
#include "broker/runtime/reactor.h"
#include "broker/shovel/shovel.h"

namespace warren {

class StaticShovels {
 public:
  // Starts the shovels, or leaves that to report() while links are paused.
  // REQUIRES: check_static_shovels() accepts the settings.
  StaticShovels(runtime::Reactor& reactor, const config::Settings& settings,
                const catalog::Snapshot& catalog, shovel::Shovel::LocalBroker local);

  // Writes each status that has changed, and deletes those of shovels and nodes that are gone.
  void report(const catalog::Snapshot& catalog, const jobs::Owner& self, CatalogWriter& writer);
  // Stops all shovels, and tries once to save their positions.
  void leave(CatalogWriter& writer);

 private:
  struct Running {
    std::string key;
    shovel::Identity identity;
    shovel::Definition definition;
    StoredPosition position;
    std::optional<shovel::Shovel> shovel{};  // empty while it is paused
    BootTime reported{0};
  };

  static boost::json::object status_of(const Running& running);
  void start(Running& running, const catalog::Snapshot& catalog);
  void remove_outdated(const catalog::Snapshot& catalog, CatalogWriter& writer);

  runtime::Reactor& reactor_;
  const std::string node_;
  shovel::Shovel::LocalBroker local_;
  std::vector<Running> running_;
  CatalogIndex checked_;  // the catalog index at which nothing was outdated
};

}  // namespace warren
