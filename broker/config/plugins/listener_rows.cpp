// The settings that enable a plugin and say where it listens.
#include <fmt/format.h>

#include <utility>

#include "broker/config/auth/auth_rows.h"
#include "broker/config/rabbitmq/rules.h"
#include "broker/config/tables/rows.h"

namespace warren::config::tables {

namespace {

using ListenersByName = std::map<std::string, Endpoint> PluginListeners::*;

struct ListenerRow {
  Text name;
  Unit unit;
  std::string (*assign)(PluginListeners&, Text part, Text value);
  // In both, {0} is the plugin's title, {1} its name, {2} its default port, and {3} says what
  // its name in enabled_plugins does.
  Text reason, default_text = "";
};

template <bool PluginListeners::* field>
std::string assign_plugin_flag(PluginListeners& listeners, Text, Text value) {
  return keep(listeners.*field, parse_bool(value));
}

std::string assign_plugin_backlog(PluginListeners& listeners, Text, Text value) {
  return keep_count(listeners.backlog, value, 1, INT32_MAX);
}

template <ListenersByName kind>
std::string assign_plugin_listener(PluginListeners& listeners, Text name, Text value) {
  return keep((listeners.*kind)[std::string(name)], parse_listener(value));
}

template <ListenersByName kind>
std::string clear_plugin_listeners(PluginListeners& listeners, Text, Text value) {
  (listeners.*kind).clear();
  if (kind == &PluginListeners::tcp) listeners.tcp_off = true;
  std::string word;
  return keep_choice(word, value, "none");
}

// A WebSocket plugin has at most one listener of each kind.
template <ListenersByName kind>
std::string assign_websocket_port(PluginListeners& listeners, Text, Text value) {
  if (lower(value) == "none") return clear_plugin_listeners<kind>(listeners, {}, value);
  return keep((listeners.*kind)["default"].port, parse_port(value));
}

template <ListenersByName kind>
std::string assign_websocket_host(PluginListeners& listeners, Text, Text value) {
  return keep_text((listeners.*kind)["default"].host, without_brackets(value));
}

template <ListenersByName kind>
std::string assign_websocket_listener(PluginListeners& listeners, Text, Text value) {
  if (lower(value) == "none") return clear_plugin_listeners<kind>(listeners, {}, value);
  return assign_plugin_listener<kind>(listeners, "default", value);
}

std::string assign_websocket_path(PluginListeners& listeners, Text, Text value) {
  listeners.ws_path = value;
  return value.starts_with('/') ? "" : "the path must begin with /";
}

std::string assign_allowed_origin(PluginListeners& listeners, Text name, Text value) {
  const std::size_t scheme = value.find("://");
  if (scheme == value.npos || value.find_first_of("/*", scheme + 3) != value.npos)
    return fmt::format("'{}' is not an origin such as https://shop.example.com", value);
  return keep_text(listeners.allow_origins[std::string(name)], value);
}

template <Endpoint PluginListeners::* address>
std::string assign_advertised_host(PluginListeners& listeners, Text, Text value) {
  return keep_text((listeners.*address).host, without_brackets(value));
}

template <Endpoint PluginListeners::* address>
std::string assign_advertised_port(PluginListeners& listeners, Text, Text value) {
  return keep((listeners.*address).port, parse_port(value));
}

template <ListenersByName kind>
std::string assign_advertised_listener(PluginListeners& listeners, Text name, Text value) {
  const Parsed<Endpoint> address = parse_endpoint(value, "", 0);
  if (!address || address->port == 0 || address->host.empty() || address->host == "0.0.0.0" ||
      address->host == "::" || address->host.find_first_of(" /\"") != Text::npos)
    return fmt::format("'{}' is not a host:port that clients can connect to", value);
  return keep((listeners.*kind)[std::string(name)], address);
}

constexpr ListenerRow common_listener_rows[] = {
    {"enabled", Unit::flag, assign_plugin_flag<&PluginListeners::enabled>,
     "Whether the node accepts {0} connections. {3}", "false"},
    {"proxy_protocol", Unit::flag, assign_plugin_flag<&PluginListeners::proxy_protocol>,
     "Whether {0} connections from warren.trusted_proxies begin with a PROXY header", "false"},
};

constexpr Text backlog_reason = "The number of {0} connections that may wait to be accepted";

constexpr ListenerRow tcp_listener_rows[] = {
    {"listeners.tcp.$name", Unit::port, assign_plugin_listener<&PluginListeners::tcp>,
     "The port or address:port of a listener for {0}", "{2}"},
    {"listeners.tcp", Unit::text, clear_plugin_listeners<&PluginListeners::tcp>,
     "Set to none to disable all {0} listeners without TLS"},
    {"listeners.ssl.$name", Unit::port, assign_plugin_listener<&PluginListeners::tls>,
     "The port or address:port of a listener for {0} with TLS. It uses ssl_options"},
    {"listeners.ssl", Unit::text, clear_plugin_listeners<&PluginListeners::tls>,
     "Set to none to disable all {0} listeners with TLS"},
    {"tcp_listen_options.backlog", Unit::none, assign_plugin_backlog, backlog_reason, "1024"},
};

constexpr ListenerRow websocket_listener_rows[] = {
    {"tcp.port", Unit::port, assign_websocket_port<&PluginListeners::tcp>,
     "The port for {0} without TLS, or none", "{2}"},
    {"tcp.ip", Unit::text, assign_websocket_host<&PluginListeners::tcp>,
     "The address for {0} without TLS. If unset, it is all addresses"},
    {"tcp.listener", Unit::port, assign_websocket_listener<&PluginListeners::tcp>,
     "The address and port for {0} without TLS in one value, or none"},
    {"tcp.backlog", Unit::none, assign_plugin_backlog, backlog_reason, "1024"},
    {"ws_path", Unit::text, assign_websocket_path, "The path in the URL for {0}", "/ws"},
    {"allow_origins.$name", Unit::text, assign_allowed_origin,
     "The origin of web pages that may use {0}. If none is set, all pages may connect"},
    {"ssl.port", Unit::port, assign_websocket_port<&PluginListeners::tls>,
     "The port for {0} with TLS"},
    {"ssl.ip", Unit::text, assign_websocket_host<&PluginListeners::tls>,
     "The address for {0} with TLS. If unset, it is all addresses"},
    {"ssl.listener", Unit::port, assign_websocket_listener<&PluginListeners::tls>,
     "The address and port for {0} with TLS in one value, or none"},
};

constexpr ListenerRow advertised_address_rows[] = {
    {"advertised_host", Unit::text, assign_advertised_host<&PluginListeners::advertised>,
     "The host that {0} clients are told to connect to. If unset, it is that of cluster.address"},
    {"advertised_port", Unit::port, assign_advertised_port<&PluginListeners::advertised>,
     "The port that {0} clients are told to connect to. If unset, it is the first listener's"},
    {"advertised_tls_host", Unit::text, assign_advertised_host<&PluginListeners::advertised_tls>,
     "The host for {0} clients with TLS. If unset, it is the one without TLS"},
    {"advertised_tls_port", Unit::port, assign_advertised_port<&PluginListeners::advertised_tls>,
     "The port for {0} clients with TLS. If unset, it is the first TLS listener's"},
};

// These replace the rows above for a plugin that advertises each listener.
constexpr ListenerRow advertised_listener_rows[] = {
    advertised_address_rows[0],
    {"advertised_port", Unit::port, assign_advertised_port<&PluginListeners::advertised>,
     "The port that {0} clients are told to connect to. If unset, it is their listener's"},
    advertised_address_rows[2],
    {"advertised_tls_port", Unit::port, assign_advertised_port<&PluginListeners::advertised_tls>,
     "The port for {0} clients with TLS. If unset, it is their listener's"},
    {"advertised_listeners.tcp.$name", Unit::text,
     assign_advertised_listener<&PluginListeners::advertised_for_tcp>,
     "The host:port that {0} clients of the listener with this name are told to connect to. It "
     "overrides the other advertised settings"},
    {"advertised_listeners.ssl.$name", Unit::text,
     assign_advertised_listener<&PluginListeners::advertised_for_tls>,
     "The host:port for {0} clients of the TLS listener with this name"},
};

const char* effect_of_listing(const Plugin& plugin) {
  const bool is_applied = find_rule(plugin_rules(), plugin.name)->treatment == Treatment::applied;
  return is_applied ? "also sets this" : "does not set this";
}

void add_listener_rows(Rows& rows, const Plugin& plugin, std::span<const ListenerRow> more) {
  const std::string in_list =
      fmt::format("The plugin {} in enabled_plugins {}", plugin.name, effect_of_listing(plugin));
  const auto filled = [&](Text text) {
    return fmt::format(fmt::runtime(text), plugin.title, plugin.name, plugin.default_port, in_list);
  };
  for (const ListenerRow& row : more) {
    const Assign assign = [&row, &plugin](S& s, Text part, Text value) {
      return row.assign(s.plugins[plugin], part, value);
    };
    rows.push_back({plugin.key(row.name), row.unit, assign, filled(row.reason), 0, any, "",
                    filled(row.default_text)});
  }
}

}  // namespace

Rows plugin_listener_rows(const Plugin& plugin) {
  Rows rows;
  add_listener_rows(rows, plugin, common_listener_rows);
  if (plugin.advertises_each_listener)
    add_listener_rows(rows, plugin, advertised_listener_rows);
  else if (plugin.advertises_address)
    add_listener_rows(rows, plugin, advertised_address_rows);
  if (!plugin.is_websocket()) {
    add_listener_rows(rows, plugin, tcp_listener_rows);
    return rows;
  }
  add_listener_rows(rows, plugin, websocket_listener_rows);
  add_tls_options(rows, plugin.key("ssl"),
                  [&plugin](S& s) { return &s.plugins[plugin].tls_options; });
  return rows;
}

}  // namespace warren::config::tables
