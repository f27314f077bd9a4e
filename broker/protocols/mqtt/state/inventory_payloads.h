// The commands on the inventory of an MQTT session. They need feature level 4. Pure: any thread.
// docs/internals/decisions/0028-mqtt-sessions.md.
#pragma once

#include <string>

#include "broker/protocols/mqtt/state/mqtt_command.h"
#include "broker/protocols/mqtt/state/mqtt_inventory.h"
#include "broker/protocols/mqtt/state/mqtt_payload.h"
#include "broker/queue/client_command.h"

namespace warren::mqtt {

class MqttSessionTable;

// The outcome's value is the inventory's checksum. Without a record, the inventory is empty.
std::string mqtt_read_inventory_command(const MqttSessionKey& key);
// These two replace the inventory. They are rejected unless the epoch is that of the session's
// current connection.
std::string mqtt_set_inventory_command(const MqttSessionKey& key, MqttEpoch epoch,
                                       const MqttInventory& inventory);
// The outcome's value is 1 if `found` has all of the previous inventory. Otherwise it is 0, and the
// received packet ids are erased, because a client that is told of a new session reuses them.
std::string mqtt_adopt_inventory_command(const MqttSessionKey& key, MqttEpoch epoch,
                                         const MqttInventory& found);

// `in` has the rest of a payload of one of these kinds.
queue::Outcome apply_inventory_command(MqttSessionTable& table, MqttPayload kind, ByteReader& in);

}  // namespace warren::mqtt
