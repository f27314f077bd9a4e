// BrokerInventory: a broker's overview and definitions from before the migration, read through its
// HTTP API. Calls block.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "broker/migration/api.h"

namespace warren::migration {

struct BrokerInventory {
  std::string cluster;  // the cluster id, or the name if there is none
  json::value overview, definitions;

  static Outcome<BrokerInventory> of(const Api& api);

  // The listener's port on the node that responded, or 0 if it has none.
  std::uint16_t port_of(std::string_view protocol) const;
  // The ports at which the stream protocol may listen, the most likely first. A RabbitMQ without
  // statistics lists its ports, but not their protocols.
  std::vector<std::uint16_t> stream_ports(const Api& api, bool tls) const;
  // The port of MQTT. It is 0 if the broker has no such listener.
  std::uint16_t mqtt_port(const Api& api, bool tls) const;
  // Whether it has an MQTT listener of any kind, including WebSocket.
  bool serves_mqtt(const Api& api) const;
  bool is_rabbitmq() const { return text_at(overview, "product_name") != "Warren"; }
  // From release 4 on, RabbitMQ stores AMQP 1.0 messages as they were published.
  bool is_rabbitmq_4() const;
  // Fails for a Warren that cannot store batches, and so lacks other things that a migration needs.
  Outcome<> check_release(const Api& api) const;
};

// Exports the broker's definitions, completed by add_vhost_details().
Outcome<json::value> export_definitions(const Api& api);
// RabbitMQ before 3.13.4 exports vhosts without their metadata, and classic queues without a type,
// so that an import would give them the vhost's default type. `vhosts` holds the rows of
// /api/vhosts.
void add_vhost_details(json::object& definitions, const json::value& vhosts);

// The queues that are bound to the selected exchanges, also through other exchanges.
std::set<QueueName> queues_behind(const json::array& bindings,
                                  const std::function<bool(const QueueName&)>& is_selected);

// Returns a sentence for each thing that the clients of the source's plugins would miss.
std::vector<std::string> protocol_warnings(const BrokerInventory& source,
                                           const BrokerInventory& destination);

// Returns a sentence for each of the exchanges in `definitions` whose state is not migrated, or
// which feed another broker's federation link.
std::vector<std::string> exchange_warnings(const json::value& definitions);

// Returns a sentence for each thing that the topics in `definitions` lose at the destination.
std::vector<std::string> topic_warnings(const json::value& definitions,
                                        const BrokerInventory& destination);

}  // namespace warren::migration
