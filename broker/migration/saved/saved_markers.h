// SavedMarkers: global parameters that say on which machine messages are saved, so that a run on
// another machine does not report success. A marker is set at the destination, or at the source if
// the destination has failed. Calls block.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "broker/migration/broker_inventory.h"
#include "broker/migration/migrate.h"
#include "broker/migration/saved/saved_messages.h"

namespace warren::migration {

class SavedMarkers {
 public:
  // `plan` and `saved` must outlive this. REQUIRES: `saved` is loaded.
  SavedMarkers(const Plan& plan, const BrokerInventory& source, const BrokerInventory& destination,
               const SavedMessages& saved);

  // Sets or removes the vhost's marker. The next call repeats what has failed.
  void update(const std::string& vhost);
  // A sentence for each marker of the vhost whose messages this run has not found.
  std::vector<std::string> missing(const std::string& vhost) const;

 private:
  struct Marker {
    const Api* api = nullptr;
    std::string name;
    json::value value;
  };

  const Plan& plan_;
  const SavedMessages& saved_;
  std::map<std::string, Marker> own_;          // by vhost
  std::multimap<std::string, Marker> others_;  // by vhost
};

}  // namespace warren::migration
