// ClusterDefaults: keeps the defaults of release 0.4.0 in a cluster that was bootstrapped with
// them. A node needs its settings before it has a catalog, so it starts with what its data
// directory suggests, and starts again if the catalog disagrees. Owned by main, and outlives each
// Node; main thread.
#pragma once

#include <string>
#include <vector>

#include "broker/catalog/snapshot.h"
#include "broker/config/entry.h"
#include "broker/config/settings.h"
#include "broker/node/data_directory.h"

namespace warren {

// The differences from a new cluster with the same files.
struct LegacyDefaults {
  bool opens_guest = false;
  std::vector<const config::Plugin*> ignored_plugins;
  std::string open_bitnami_user{};  // empty: none
};

class ClusterDefaults {
 public:
  // `current` has the defaults of a new cluster, and outlives this.
  ClusterDefaults(const config::Settings& current, const config::Report& report);

  config::Settings settings() const;
  LegacyDefaults legacy() const { return is_current_ ? LegacyDefaults() : legacy_; }
  // Returns true if settings() has changed. REQUIRES: the node has registered in this run.
  bool adopt(const catalog::Snapshot& catalog);

 private:
  const config::Settings& current_;
  const DataDirectory directory_;
  LegacyDefaults legacy_;
  bool is_current_;
};

}  // namespace warren
