// ShovelJobs: claims the dynamic shovels whose node is gone, runs this node's, and records their
// status in their claims. Owned by NodeJobs; lives on its reactor.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "broker/node/jobs/catalog_writer.h"
#include "broker/node/jobs/job_lease.h"
#include "broker/node/jobs/stored_position.h"
#include "broker/runtime/reactor.h"
#include "broker/shovel/shovel.h"

namespace warren {

class ShovelJobs {
 public:
  ShovelJobs(runtime::Reactor& reactor, CatalogWriter& writer, shovel::Shovel::LocalBroker local)
      : reactor_(reactor), writer_(writer), local_(std::move(local)) {}

  void poll(const catalog::Snapshot& catalog, const JobLease& lease);
  // Stops all shovels, because the node has lost its lease.
  void interrupt();
  // Stops all shovels, and tries once to save their positions.
  void leave();

 private:
  struct Running {
    std::string definition;
    shovel::Shovel shovel;
    BootTime noted{0};
  };
  // A shovel with `src-delete-after` that was interrupted.
  struct Interrupted {
    std::string definition;
    std::uint64_t remaining = 0;
  };

  void follow(const catalog::ParameterBook& parameters);
  void follow_positions();
  void save_positions();
  void supervise(const catalog::Snapshot& catalog, const JobLease& lease, const std::string& key);
  Running* run(const catalog::Snapshot& catalog, const std::string& key);

  runtime::Reactor& reactor_;
  CatalogWriter& writer_;
  const shovel::Shovel::LocalBroker local_;
  catalog::ParameterBook parameters_;  // of the last poll
  // The key of each is the name of the shovel's claim.
  std::map<std::string, catalog::ParameterInfo> defined_;
  std::set<std::string> claims_, stored_positions_;
  std::map<std::string, StoredPosition> positions_;  // of this node's shovels
  std::map<std::string, Running> running_;
  std::map<std::string, Interrupted> interrupted_;
  BootTime next_save_{0};
};

}  // namespace warren
