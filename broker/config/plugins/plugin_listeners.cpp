#include "broker/config/plugins/plugin_listeners.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "broker/config/plugins/kafka/kafka_plugin.h"
#include "broker/config/tls_listeners.h"

namespace warren::config {

namespace {

// `kind` is "tcp" or "ssl".
void show_plugin_endpoints(const Plugin& plugin, const std::string& kind,
                           const std::map<std::string, Endpoint>& endpoints,
                           std::map<std::string, std::string>& shown) {
  const std::string key =
      plugin.key(plugin.is_websocket() ? kind + ".listener" : "listeners." + kind);
  if (endpoints.empty()) shown[key] = "none";
  for (const auto& [name, endpoint] : endpoints)
    shown[plugin.is_websocket() ? key : fmt::format("{}.{}", key, name)] = endpoint.text();
}

std::string advertised_listener_key(const Plugin& plugin, Transport transport,
                                    std::string_view name) {
  return plugin.key(
      fmt::format("advertised_listeners.{}.{}", transport == Transport::tls ? "ssl" : "tcp", name));
}

// Returns a message if an address is advertised for a listener that does not exist.
std::string stray_advertised_listener(const PluginListeners& listeners, const Plugin& plugin) {
  for (const Transport transport : {Transport::tcp, Transport::tls}) {
    const bool is_tls = transport == Transport::tls;
    for (const auto& [name, address] :
         is_tls ? listeners.advertised_for_tls : listeners.advertised_for_tcp)
      if (!(is_tls ? listeners.tls : listeners.tcp).contains(name))
        return fmt::format("{} is set, but there is no such listener: set {}{}",
                           advertised_listener_key(plugin, transport, name),
                           plugin.key(is_tls ? "listeners.ssl." : "listeners.tcp."), name);
  }
  return {};
}

// The clients of the listener that was meant would reach kafka.vhost instead.
std::string stray_listener_vhost(const Settings& settings) {
  const PluginListeners& listeners = settings.plugins[kafka_plugin];
  for (const auto& [name, vhost] : settings.kafka_listener_vhosts)
    if (!listeners.tcp.contains(name) && !listeners.tls.contains(name))
      return fmt::format(
          "kafka.listener_vhosts.{0} is set, but there is no such listener: correct the name, or "
          "set kafka.listeners.tcp.{0}",
          name);
  return {};
}

void report_plugin_problem(const Settings& settings, const Plugin& plugin, Report& report) {
  const PluginListeners& listeners = settings.plugins[plugin];
  const std::string problem = plugin_problem(settings, plugin);
  if (problem.empty() || (!listeners.enabled && listeners.invalid_values.empty())) return;
  if (listeners.is_explicit)
    report.problems.push_back(problem);
  else
    report.notices.push_back(fmt::format("{}. {} cannot be enabled", problem, plugin.name));
}

}  // namespace

void complete_plugin_listeners(Settings& settings, const Entries& entries, Report& report) {
  const auto lacks_port = [](const auto& listener) { return listener.second.port == 0; };
  for (const Plugin* plugin : all_plugins) {
    PluginListeners& listeners = settings.plugins[*plugin];
    if (!listeners.tcp_off && std::ranges::all_of(listeners.tcp, lacks_port))
      listeners.tcp["default"].port = plugin->default_port;
    std::erase_if(listeners.tcp, lacks_port);
    std::erase_if(listeners.tls, lacks_port);
    const auto enabling = std::ranges::find(entries, plugin->key("enabled"), &Entry::key);
    listeners.is_explicit = enabling != entries.end() && enabling->yields_to.empty();
    listeners.invalid_values = fmt::format("{}", fmt::join(report.plugin_problems[*plugin], "; "));
    report_plugin_problem(settings, *plugin, report);
  }
}

std::string plugin_problem(const Settings& settings, const Plugin& plugin) {
  for (const Plugin* one = &plugin; one != nullptr; one = one->base)
    if (const std::string& invalid = settings.plugins[*one].invalid_values; !invalid.empty())
      return invalid;
  if (std::string stray = stray_advertised_listener(settings.plugins[plugin], plugin);
      !stray.empty())
    return stray;
  if (&plugin == &kafka_plugin)
    if (std::string stray = stray_listener_vhost(settings); !stray.empty()) return stray;
  if (!settings.plugins[plugin].proxy_protocol || !settings.tls.trusted_proxies.empty()) return {};
  return plugin.key(no_trusted_proxies);
}

std::optional<Endpoint> advertised_address(const Settings& settings, const Plugin& plugin,
                                           Transport transport) {
  const PluginListeners& listeners = settings.plugins[plugin];
  const bool is_tls = transport == Transport::tls;
  const std::map<std::string, Endpoint>& endpoints = is_tls ? listeners.tls : listeners.tcp;
  if (endpoints.empty()) return std::nullopt;
  Endpoint address = is_tls ? listeners.advertised_tls : listeners.advertised;
  if (address.host.empty()) address.host = listeners.advertised.host;
  if (address.host.empty()) address.host = settings.cluster_address.host;
  if (address.port == 0) address.port = endpoints.begin()->second.port;
  return address;
}

std::vector<AdvertisedListener> advertised_listeners(const Settings& settings, const Plugin& plugin,
                                                     Transport transport) {
  const PluginListeners& listeners = settings.plugins[plugin];
  const bool is_tls = transport == Transport::tls;
  const auto& by_name = is_tls ? listeners.advertised_for_tls : listeners.advertised_for_tcp;
  std::vector<AdvertisedListener> all;
  for (const auto& [name, bound] : is_tls ? listeners.tls : listeners.tcp) {
    Endpoint address = advertised_address(settings, plugin, transport).value();
    if ((is_tls ? listeners.advertised_tls : listeners.advertised).port == 0)
      address.port = bound.port;
    if (const auto own = by_name.find(name); own != by_name.end()) address = own->second;
    all.push_back({name, bound, address});
  }
  return all;
}

void show_plugin_listeners(const Settings& settings, const Plugin& plugin,
                           std::map<std::string, std::string>& shown) {
  const PluginListeners& listeners = settings.plugins[plugin];
  shown[plugin.key("enabled")] = fmt::format("{}", listeners.enabled);
  shown[plugin.key("proxy_protocol")] = fmt::format("{}", listeners.proxy_protocol);
  shown[plugin.key(plugin.is_websocket() ? "tcp.backlog" : "tcp_listen_options.backlog")] =
      fmt::to_string(listeners.backlog);
  show_plugin_endpoints(plugin, "tcp", listeners.tcp, shown);
  show_plugin_endpoints(plugin, "ssl", listeners.tls, shown);
  if (plugin.is_websocket()) shown[plugin.key("ws_path")] = listeners.ws_path;
  for (const auto& [name, origin] : listeners.allow_origins)
    shown[plugin.key("allow_origins." + name)] = origin;
  if (plugin.advertises_each_listener) {
    for (const Transport transport : {Transport::tcp, Transport::tls})
      for (const AdvertisedListener& one : advertised_listeners(settings, plugin, transport))
        shown[advertised_listener_key(plugin, transport, one.name)] = one.address.text();
    return;
  }
  if (!plugin.advertises_address) return;
  const auto show = [&](const std::string& start, Transport transport) {
    const std::optional<Endpoint> address = advertised_address(settings, plugin, transport);
    if (!address) return;
    shown[plugin.key(start + "host")] = address->host;
    shown[plugin.key(start + "port")] = fmt::to_string(address->port);
  };
  show("advertised_", Transport::tcp);
  show("advertised_tls_", Transport::tls);
}

}  // namespace warren::config
