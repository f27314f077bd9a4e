// The queues of MQTT sessions and shared subscriptions. Pure: any thread.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>
#include "broker/catalog/snapshot.h"
#include "broker/protocols/mqtt/state/mqtt_inventory.h"

namespace warren::mqtt {

// QoS 2 uses the queue of QoS 1. A name that would be too long, or would contain a line break, is
// shortened and gets a hash.
std::string mqtt_queue_name(std::string_view client_id, std::uint8_t qos);
// The reverse. Empty for any other name, and for one that may have been shortened.
std::string_view mqtt_client_id_of(std::string_view queue_name);
std::string mqtt_shared_queue_name(std::string_view share_name, std::string_view filter);

// The session's existing queues. Deleting them also ends its shared subscriptions.
std::vector<QueueId> mqtt_session_queues(const catalog::Snapshot& catalog, std::string_view vhost,
                                         std::string_view client_id);
// Those that can outlive a connection, as MqttInventory lists them.
std::array<QueueId, 2> mqtt_lasting_queues(const catalog::Snapshot& catalog, std::string_view vhost,
                                           std::string_view client_id);
// These queues, and their subscriptions to that exchange.
MqttInventory mqtt_inventory_in(const catalog::Snapshot& catalog, std::string_view vhost,
                                std::string_view client_id, std::string_view exchange);

}  // namespace warren::mqtt
