// Lists a broker's clients through its HTTP API. Connections of plugins and migrations are not
// listed, but the federation links and shovels of other clusters are.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "broker/migration/api.h"

namespace warren::migration {

struct Clients {
  std::vector<std::string> known;  // each with its user and address
  // Connections listed without client properties, which may be the migration's own.
  std::vector<std::string> unidentified;
  std::size_t identified_own = 0;
  // The vhosts with a known client of AMQP 1.0 or MQTT, whose publishes RabbitMQ does not count.
  std::set<std::string> amqp10_in, mqtt_in;

  // Merges two listings of /api/connections. RabbitMQ's `statistics` include client properties, but
  // lag by seconds or are disabled. Its `tracked` connections are current, but lack the properties.
  static Clients of(const json::value& statistics, const json::value& tracked,
                    const std::vector<std::string>& vhosts,
                    const std::set<std::string>& ignored = {});
  // `own` is the number of connections that the migration has open to this broker.
  std::size_t count(std::size_t own) const;
  // Names the first few.
  std::string describe(std::size_t own) const;
};

// Connections whose client-provided name is in `ignored` are not counted. Blocks.
Outcome<Clients> list_clients(const Api& api, const std::vector<std::string>& vhosts,
                              const std::set<std::string>& ignored = {});

}  // namespace warren::migration
