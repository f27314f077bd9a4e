#include "broker/config/effective.h"

#include <fmt/format.h>

#include <vector>

#include "broker/base/secrets.h"
#include "broker/config/plugins/plugin_listeners.h"
#include "broker/config/table.h"
#include "broker/config/tls_listeners.h"

namespace warren::config {

namespace {

using Shown = std::map<std::string, std::string>;

void show_listeners(const Settings& s, Shown& shown) {
  if (s.amqp_listeners.empty()) shown["listeners.tcp"] = "none";
  for (const auto& [name, endpoint] : s.amqp_listeners)
    shown["listeners.tcp." + name] = endpoint.text();
  for (const auto& [name, path] : s.unix_listeners)
    shown["listeners.unix." + name] = path;
  shown["management.enabled"] = s.management_off ? "false" : "true";
  shown["management.tcp.ip"] = s.management.host;
  shown["management.tcp.port"] = fmt::to_string(s.management.port);
  shown["management.path_prefix"] = s.management_path_prefix;
  shown["prometheus.path"] = s.prometheus_path;
  shown["prometheus.tcp.ip"] = s.prometheus.host;
  shown["prometheus.tcp.port"] =
      s.prometheus.port == 0 ? "none" : fmt::to_string(s.prometheus.port);
}

void show_cluster(const Settings& s, Shown& shown) {
  shown["node.name"] = s.node_name;
  shown["cluster.listener"] = s.cluster_listener.text();
  shown["cluster.address"] = s.cluster_address.text();
  shown["cluster.tls"] = s.cluster_security.tls;
  shown["cluster.tls.cacertfile"] = s.cluster_security.cacertfile;
  shown["cluster.tls.certfile"] = s.cluster_security.certfile;
  shown["cluster.tls.keyfile"] = s.cluster_security.keyfile;
  shown["cluster.tls.password"] = s.cluster_security.password.empty() ? "" : "********";
  shown["cluster_formation.peer_discovery_backend"] = s.discovery.backend;
  for (const auto& [number, node] : s.nodes)
    shown[fmt::format("cluster_formation.classic_config.nodes.{}", number)] =
        fmt::format("{}:{}", node.name, node.cluster.port);
  std::vector<std::string> seeds;
  for (const Endpoint& seed : s.seeds)
    seeds.push_back(seed.text());
  shown["cluster.join"] = fmt::format("{}", fmt::join(seeds, ","));
}

void show_users(const Settings& s, Shown& shown) {
  shown["default_user"] = s.default_user;
  shown["default_vhost"] = s.default_vhost;
  shown["default_permissions.configure"] = s.default_configure;
  shown["default_permissions.write"] = s.default_write;
  shown["default_permissions.read"] = s.default_read;
  for (const std::string& tag : s.default_user_tags)
    shown["default_user_tags." + tag] = "true";
  shown["loopback_users"] =
      s.loopback_users.empty() ? "none" : fmt::format("{}", fmt::join(s.loopback_users, ","));
  for (const auto& [name, mechanism] : s.mechanisms)
    shown["auth_mechanisms." + name] = mechanism;
  shown.insert(s.auth.shown.begin(), s.auth.shown.end());
}

void show_vhost_defaults(std::string_view kind, const std::map<std::string, VhostDefault>& all,
                         Shown& shown) {
  for (const auto& [name, one] : all) {
    const std::string start = fmt::format("{}.{}.", kind, name);
    shown[start + (kind.contains("limits") ? "pattern" : "vhost_pattern")] = one.vhost_pattern;
    for (const auto& [word, text] : one.texts)
      shown[start + word] = word == "password" ? "********" : text;
    for (const auto& [word, number] : one.numbers)
      shown[start + word] = fmt::to_string(number);
  }
}

}  // namespace

Shown effective_settings(const Settings& settings) {
  Shown shown;
  for (const Setting& setting : all_settings())
    if (!std::holds_alternative<Assign>(setting.field))
      shown[setting.key] = value_of(setting, settings);
  show_listeners(settings, shown);
  show_tls_listeners(settings, shown);
  for (const Plugin* plugin : all_plugins)
    show_plugin_listeners(settings, *plugin, shown);
  for (const auto& [listener, vhost] : settings.kafka_listener_vhosts)
    shown["kafka.listener_vhosts." + listener] = vhost;
  show_web_settings(settings.web, shown);
  show_cluster(settings, shown);
  show_users(settings, shown);
  show_s3_settings(settings.s3, shown);
  shown["warren.diagnose.ignored_queues"] = settings.diagnose_ignored_queues;
  shown.insert(settings.log.shown.begin(), settings.log.shown.end());
  for (const auto& [name, term] : settings.static_shovels)
    shown["rabbitmq_shovel.shovels." + name] = term;
  show_vhost_defaults("default_users", settings.vhost_defaults.users, shown);
  show_vhost_defaults("default_policies.operator", settings.vhost_defaults.policies, shown);
  show_vhost_defaults("default_limits.vhosts", settings.vhost_defaults.limits, shown);
  for (const auto& [name, value] : settings.node_tags)
    shown["node_tags." + name] = value;
  for (const auto& [name, value] : settings.cluster_tags)
    shown["cluster_tags." + name] = value;
  if (settings.memory_share > 0)
    shown["vm_memory_high_watermark.relative"] = fmt::to_string(settings.memory_share);
  if (settings.disk_free_share > 0)
    shown["disk_free_limit.relative"] = fmt::to_string(settings.disk_free_share);
  for (auto& [key, value] : shown)
    value = is_secret_name(key) && !value.empty() ? std::string(hidden_secret)
                                                  : without_uri_secrets(value);
  return shown;
}

}  // namespace warren::config
