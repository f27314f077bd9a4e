// The fences of replaced MQTT connections. The catalog refuses a fenced connection's changes of
// subscriptions, and its node routes none of its retained messages. All need `mqtt_fencing_level`.
// Pure values: any thread. docs/internals/decisions/0028-mqtt-sessions.md.
#pragma once

#include <string>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/fencing.h"

namespace warren::catalog {

struct MqttFence {
  queue::ConnectionId connection;
  queue::FencingEpoch record;  // the id of its session's record
  bool operator==(const MqttFence&) const = default;
};

// The connection that has sent a command.
struct MqttAuthor {
  queue::ConnectionId connection;
  std::string vhost;
  CatalogIndex vhost_id;
};

// A fence that exists is not added again, and one that does not is not lifted.
struct ChangeMqttFences {
  std::vector<MqttFence> added;
  std::vector<queue::ConnectionId> lifted;
};

}  // namespace warren::catalog
