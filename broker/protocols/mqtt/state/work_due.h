// MqttWorkDue: what an MqttWatch reports to the MqttWorker of its reactor. Each item is reported
// again until the action named below is applied. A plain value.
#pragma once

#include <string>
#include <vector>

#include "broker/protocols/mqtt/state/mqtt_command.h"

namespace warren::mqtt {

struct MqttWorkDue {
  struct Will {
    MqttSessionKey key;
    MqttEpoch epoch;
    std::string will;
  };
  struct Takeover {
    MqttSessionKey key;
    MqttEpoch epoch;  // of the replaced connection
    MqttOwner owner;
  };
  struct Ended {
    MqttSessionKey key;
    MqttEpoch epoch;
  };
  std::vector<Will> wills;                     // clear_will
  std::vector<Takeover> takeovers;             // that connection's disconnect
  std::vector<Ended> ended;                    // cleaned
  std::vector<MqttSessionKey> deleted_vhosts;  // drop_vhost
  // Fences that are no longer needed: in the catalog, and in this group.
  std::vector<queue::ConnectionId> catalog_fences, store_fences;

  bool empty() const {
    return wills.empty() && takeovers.empty() && ended.empty() && deleted_vhosts.empty() &&
           catalog_fences.empty() && store_fences.empty();
  }
};

}  // namespace warren::mqtt
