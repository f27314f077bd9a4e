#include "broker/ctl/node_view.h"

#include <fmt/format.h>

#include "broker/config/plugins/all_plugins.h"

namespace warren::ctl {

namespace {

namespace json = boost::json;

std::string_view purpose_of(std::string_view protocol) {
  if (protocol == "amqp") return "AMQP 0-9-1 and AMQP 1.0";
  if (protocol == "http") return "HTTP API";
  if (protocol == "amqp/ssl") return "AMQP 0-9-1 and AMQP 1.0 over TLS";
  if (protocol == "https") return "HTTP API over TLS (HTTPS)";
  if (protocol == "https/prometheus") return "Prometheus exporter API over TLS (HTTPS)";
  if (const config::Plugin* plugin = config::plugin_of_listener(protocol))
    return (protocol == plugin->listener.name ? plugin->listener : plugin->tls_listener).purpose;
  if (protocol == "clustering") return "inter-node communication";
  return protocol == "http/prometheus" ? "Prometheus exporter API over HTTP" : protocol;
}

bool is_for_messaging(std::string_view protocol) {
  return protocol.starts_with("amqp") || config::plugin_of_listener(protocol) != nullptr;
}

}  // namespace

json::array listeners_of(const json::value& status) {
  json::array listeners = items_at(status, "listeners");
  for (json::value& listener : listeners) {
    const std::string address = display_text(listener, "ip_address");
    const std::string protocol = display_text(listener, "protocol");
    listener.as_object()["interface"] = address.contains(':') ? "[" + address + "]" : address;
    listener.as_object()["purpose"] = purpose_of(protocol);
  }
  return listeners;
}

Answer open_listeners(const Options& options) {
  const Answer status = fetch(options, "/api/warren/status");
  if (!status) return status;
  const bool listens = at(peek(options, own_node), "listens") != false;
  json::array open;
  for (const json::value& listener : listeners_of(*status))
    if (listens || !is_for_messaging(display_text(listener, "protocol"))) open.push_back(listener);
  return open;
}

std::string listener_line(const json::value& listener) {
  return fmt::format("Interface: {}, port: {}, protocol: {}, purpose: {}",
                     display_text(listener, "interface"), display_text(listener, "port"),
                     display_text(listener, "protocol"), display_text(listener, "purpose"));
}

json::array alarms_of(const json::array& nodes) {
  json::array alarms;
  for (const json::value& node : nodes)
    for (const auto& [field, resource] :
         {std::pair{"mem_alarm", "memory"}, {"disk_free_alarm", "disk"}})
      if (flag_at(node, field))
        alarms.push_back(json::object{
            {"type", "resource_limit"}, {"resource", resource}, {"node", at(node, "name")}});
  return alarms;
}

std::string alarm_line(const json::value& alarm) {
  return fmt::format("{} alarm on node {}",
                     at(alarm, "resource") == "memory" ? "Memory" : "Free disk space",
                     display_text(alarm, "node"));
}

std::string lines_of(const json::array& rows, std::string (*line)(const json::value& row)) {
  std::string text;
  for (const json::value& row : rows)
    text += (text.empty() ? "" : "\n") + line(row);
  return text;
}

}  // namespace warren::ctl
