#include "broker/migration/broker_inventory.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>

#include "broker/config/plugins/all_plugins.h"
#include "broker/migration/definition_filter.h"

namespace warren::migration {

namespace {

// Begins the names of the queues and exchanges that a federation link declares upstream.
constexpr std::string_view link_prefix = "federation: ";

// Cluster names are not unique: many containerized clusters are called rabbit@rabbitmq.
Outcome<std::string> cluster_id(const Api& api, const json::value& overview) {
  const bool is_warren = text_at(overview, "product_name") == "Warren";
  const Outcome<Api::Response> response =
      api.request("GET", is_warren ? "warren/status" : "global-parameters/internal_cluster_id");
  if (!response) return std::unexpected(response.error());
  const std::string id = text_at(response->body, is_warren ? "cluster_id" : "value");
  return id.empty() ? text_at(overview, "cluster_name") : id;
}

json::object metadata_of(const json::value& row) {
  json::object metadata;
  for (const char* name : {"description", "tags", "default_queue_type"}) {
    const json::value& inner = member(member(row, "metadata"), name);
    const json::value& value = inner.is_null() ? member(row, name) : inner;
    if (!value.is_null() && value != "undefined") metadata[name] = value;
  }
  return metadata;
}

// Some versions of RabbitMQ export no internal exchanges. Without those of its downstreams' links,
// the destination would not buffer messages for them until they have reconnected.
Outcome<> add_link_exchanges(const Api& api, json::object& definitions) {
  std::set<std::pair<std::string, std::string>> missing;  // vhost and name
  for (const json::value& binding : items_of(member(definitions, "bindings")))
    if (text_at(binding, "source").starts_with(link_prefix))
      missing.emplace(text_at(binding, "vhost"), text_at(binding, "source"));
  for (const json::value& exchange : items_of(member(definitions, "exchanges")))
    missing.erase({text_at(exchange, "vhost"), text_at(exchange, "name")});
  if (missing.empty() || !definitions["exchanges"].is_array()) return {};
  const Outcome<json::value> listed = api.get(
      "exchanges?disable_stats=true&columns=vhost,name,type,durable,auto_delete,internal,"
      "arguments");
  if (!listed) return without_value(listed);
  for (const json::value& exchange : items_of(*listed))
    if (missing.contains({text_at(exchange, "vhost"), text_at(exchange, "name")}))
      definitions["exchanges"].get_array().push_back(exchange);
  return {};
}

}  // namespace

void add_vhost_details(json::object& definitions, const json::value& vhosts) {
  std::map<std::string, json::value> listed;
  for (const json::value& row : items_of(vhosts))
    listed[text_at(row, "name")] = metadata_of(row);
  if (json::array* exported = definitions["vhosts"].if_array())
    for (json::value& vhost : *exported) {
      const json::value& metadata = listed[text_at(vhost, "name")];
      if (vhost.is_object() && metadata.is_object() &&
          member(member(vhost, "metadata"), "default_queue_type").is_null())
        vhost.get_object()["metadata"] = metadata;
    }
  if (json::array* exported = definitions["queues"].if_array())
    for (json::value& queue : *exported) {
      const std::string type = text_at(listed[text_at(queue, "vhost")], "default_queue_type");
      if (type.empty() || type == "classic" || !queue.is_object()) continue;
      json::value& arguments = queue.get_object()["arguments"];
      if (!arguments.is_object()) arguments.emplace_object();
      arguments.get_object().emplace("x-queue-type", "classic");
    }
}

Outcome<json::value> export_definitions(const Api& api) {
  Outcome<json::value> definitions = api.get("definitions");
  if (!definitions || !definitions->is_object() ||
      text_at(*definitions, "product_name") == "Warren")
    return definitions;
  const Outcome<json::value> vhosts = api.get("vhosts?disable_stats=true");
  if (!vhosts) return vhosts;
  add_vhost_details(definitions->get_object(), *vhosts);
  if (auto added = add_link_exchanges(api, definitions->get_object()); !added)
    return std::unexpected(added.error());
  return definitions;
}

Outcome<BrokerInventory> BrokerInventory::of(const Api& api) {
  auto overview = api.get("overview");
  if (!overview) return std::unexpected(overview.error());
  auto definitions = export_definitions(api);
  if (!definitions) return std::unexpected(definitions.error());
  auto cluster = cluster_id(api, *overview);
  if (!cluster) return std::unexpected(cluster.error());
  return BrokerInventory{*std::move(cluster), *std::move(overview), *std::move(definitions)};
}

std::uint16_t BrokerInventory::port_of(std::string_view protocol) const {
  for (const json::value& listener : items_of(member(overview, "listeners")))
    if (text_at(listener, "protocol") == protocol &&
        text_at(listener, "node") == text_at(overview, "node"))
      return static_cast<std::uint16_t>(count_at(listener, "port").value_or(0));
  return 0;
}

std::vector<std::uint16_t> BrokerInventory::stream_ports(const Api& api, bool tls) const {
  const std::uint16_t usual_port = tls ? 5551 : 5552;
  const std::string protocol = tls ? "stream/ssl" : "stream";
  if (const std::uint16_t listed = port_of(protocol); listed != 0) return {listed};
  if (!api.get("health/checks/protocol-listener/" + amqp_client::escaped(protocol))) return {};
  // This check lists all ports when it fails.
  const auto failed = api.request("GET", "health/checks/port-listener/1").value_or(Api::Response());
  std::vector<std::uint16_t> ports;
  for (const json::value& port : items_of(member(failed.body, "ports")))
    if (port.is_int64()) ports.push_back(static_cast<std::uint16_t>(port.get_int64()));
  if (std::ranges::count(ports, usual_port) > 0) return {usual_port};
  std::ranges::sort(ports);
  return ports;
}

std::uint16_t BrokerInventory::mqtt_port(const Api& api, bool tls) const {
  const std::string protocol = tls ? "mqtt/ssl" : "mqtt";
  if (const std::uint16_t listed = port_of(protocol); listed != 0 || port_of("amqp") != 0)
    return listed;
  if (!api.get("health/checks/protocol-listener/" + amqp_client::escaped(protocol))) return 0;
  return tls ? 8883 : 1883;
}

bool BrokerInventory::serves_mqtt(const Api& api) const {
  const bool lists_listeners = !items_of(member(overview, "listeners")).empty();
  const std::array protocols{"mqtt", "mqtt/ssl", "http/web-mqtt", "https/web-mqtt"};
  return std::ranges::any_of(protocols, [&](const char* protocol) {
    if (lists_listeners) return port_of(protocol) != 0;
    return api.get("health/checks/protocol-listener/" + amqp_client::escaped(protocol)).has_value();
  });
}

bool BrokerInventory::is_rabbitmq_4() const {
  return is_rabbitmq() && !text_at(overview, "rabbitmq_version").starts_with("3.");
}

std::vector<std::string> protocol_warnings(const BrokerInventory& source,
                                           const BrokerInventory& destination) {
  const auto serves = [](const BrokerInventory& broker, const config::Plugin& plugin) {
    return broker.port_of(plugin.listener.name) != 0 ||
           broker.port_of(plugin.tls_listener.name) != 0;
  };
  std::vector<std::string> warnings;
  for (const config::Plugin* plugin : config::all_plugins)
    if (serves(source, *plugin) && !serves(destination, *plugin))
      warnings.push_back(
          fmt::format("only the source accepts {} clients: run 'warrenctl enable {}' on each node "
                      "of the destination",
                      plugin->title, plugin->name));
  return warnings;
}

std::vector<std::string> exchange_warnings(const json::value& definitions) {
  std::vector<std::string> warnings;
  for (const json::value& exchange : items_of(member(definitions, "exchanges"))) {
    const std::string type = text_at(exchange, "type");
    if (type == "x-recent-history")
      warnings.push_back(title_of("exchanges", exchange) + " starts with an empty history");
    if (type == "x-consistent-hash" || type == "x-modulus-hash")
      warnings.push_back(title_of("exchanges", exchange) +
                         " may route a key to another queue than at the source: empty its queues "
                         "first if the order of a key's messages matters");
  }
  for (const json::value& queue : items_of(member(definitions, "queues")))
    if (text_at(queue, "name").starts_with(link_prefix))
      warnings.push_back(fmt::format(
          "vhost '{}' is the upstream of federation links, whose queues move too. After its "
          "publishers have switched, "
          "point their downstreams at the destination, or delete the queues '{}...' there",
          text_at(queue, "vhost"), link_prefix));
  return warnings;
}

std::vector<std::string> topic_warnings(const json::value& definitions,
                                        const BrokerInventory& destination) {
  if (items_of(member(definitions, "warren_topics")).empty()) return {};
  if (destination.is_rabbitmq())
    return {
        "RabbitMQ has no topics, so their streams lose their retention and compaction: set "
        "policies at the destination"};
  return {
      "the offsets of the groups that consume topics are not migrated: reset them at the "
      "destination before the consumers start there"};
}

Outcome<> BrokerInventory::check_release(const Api& api) const {
  if (is_rabbitmq()) return {};
  const Outcome<Api::Response> response = api.request("GET", "warren/backup");
  if (!response) return without_value(response);
  if (flag_at(response->body, "has_batches")) return {};
  if (response->status >= 300 && response->status != 404)
    return std::unexpected(api.error_of("warren/backup", *response));
  return fault(
      "{} is too old for a migration: upgrade all its nodes, then run 'warrenctl "
      "enable_feature_flag all'",
      api.name);
}

std::set<QueueName> queues_behind(const json::array& bindings,
                                  const std::function<bool(const QueueName&)>& is_selected) {
  std::set<QueueName> exchanges, queues;
  for (bool has_grown = true; std::exchange(has_grown, false);)
    for (const json::value& binding : bindings) {
      const QueueName source{text_at(binding, "vhost"), text_at(binding, "source")};
      if (!is_selected(source) && !exchanges.contains(source)) continue;
      auto& reached = text_at(binding, "destination_type") == "queue" ? queues : exchanges;
      has_grown |= reached.emplace(source.first, text_at(binding, "destination")).second;
    }
  return queues;
}

}  // namespace warren::migration
