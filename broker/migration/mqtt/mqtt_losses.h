// Finds the MQTT state that a migration may leave at the source, although no queue shows it. Each
// result is the text of a degraded result, for the plan and for the run. Calls block.
#pragma once

#include <optional>
#include <string>

#include "broker/migration/broker_inventory.h"
#include "broker/migration/migrate.h"

namespace warren::migration {

// RabbitMQ cannot list its retained messages, so only the operator can tell that none is missed.
std::optional<std::string> unlisted_retained_loss(const Plan& plan, const BrokerInventory& source,
                                                  const BrokerInventory& destination);

// The final check counts all wills, because a client may disconnect before the clients are counted.
enum class WillsOf { offline_clients, all_clients };

// Warren keeps a delayed will in its session's record, which is not migrated.
std::optional<std::string> delayed_will_loss(const Plan& plan, const BrokerInventory& source,
                                             const std::string& vhost, WillsOf clients);

}  // namespace warren::migration
