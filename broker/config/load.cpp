#include "broker/config/load.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "broker/base/utf8.h"
#include "broker/config/auth/auth_checks.h"
#include "broker/config/auth/oauth_clients.h"
#include "broker/config/discovery.h"
#include "broker/config/host_name.h"
#include "broker/config/image/bitnami.h"
#include "broker/config/image/kafka_service.h"
#include "broker/config/image/volumes.h"
#include "broker/config/plugins/plugin_listeners.h"
#include "broker/config/rabbitmq/tls_keys.h"
#include "broker/config/resolve.h"
#include "broker/config/sources/gather.h"
#include "broker/config/table.h"
#include "broker/config/tls_listeners.h"
#include "broker/config/values.h"

namespace warren::config {

namespace {

constexpr std::uint16_t rabbitmq_metrics_port = 15692;
constexpr unsigned metrics_port_offset = rabbitmq_metrics_port - 15672;

using Listeners = std::map<std::string, Endpoint>;

// A port alone means all addresses. In RabbitMQ those of IPv6 are among them.
void fill_in_hosts(Listeners& listeners, bool dual_stack) {
  const auto named = listeners;
  for (auto& [name, listener] : listeners) {
    const bool shares_port = std::ranges::any_of(named, [&](const auto& other) {
      return other.second.port == listener.port && !other.second.host.empty() &&
             other.second.host != "::";
    });
    if (listener.host.empty()) listener.host = dual_stack && !shares_port ? "::" : "0.0.0.0";
  }
}

// Clients resolve "localhost" to 127.0.0.1 or to ::1. Neither is reachable from the network.
void fill_in_loopback(Endpoint& listener, bool may_take_ipv6) {
  const bool serves_localhost = listener.host == "localhost" || listener.host == "0.0.0.0";
  listener.also_ipv6_loopback = serves_localhost && may_take_ipv6 && listener.port != 0;
  if (listener.host == "localhost") listener.host = "127.0.0.1";
}

void fill_in_client_loopback(Listeners& listeners, bool has_ipv6) {
  std::set<std::uint16_t> dual_stack, with_ipv6;
  for (const auto& [name, listener] : listeners) {
    if (listener.host == "::" && listener.port != 0) dual_stack.insert(listener.port);
    if (listener.host.contains(':')) with_ipv6.insert(listener.port);
  }
  // [::] includes 0.0.0.0, and the kernel refuses to bind both.
  std::erase_if(listeners, [&](const auto& listener) {
    return listener.second.host == "0.0.0.0" && dual_stack.contains(listener.second.port);
  });
  for (auto& [name, listener] : listeners)
    fill_in_loopback(listener, has_ipv6 && !with_ipv6.contains(listener.port));
}

void fill_in_client_listeners(Listeners& listeners, bool from_rabbitmq, bool has_ipv6) {
  fill_in_hosts(listeners, from_rabbitmq && has_ipv6);
  fill_in_client_loopback(listeners, has_ipv6);
  // Files often name one address twice, as "default" and as "1".
  std::set<std::string> seen;
  std::erase_if(listeners, [&](const auto& listener) {
    return listener.second.port != 0 && !seen.insert(listener.second.text()).second;
  });
}

void fill_in_metrics_port(Settings& s) {
  if (s.prometheus_port_given || s.management_off || s.management.port == 0) return;
  // As in RabbitMQ. The Cluster Operator's disableNonTLSListeners relies on it.
  if (s.from_rabbitmq && s.tls.prometheus.port != 0) return;
  // Nodes that share a machine differ in their management ports. What scrapes a RabbitMQ knows
  // 15692.
  const unsigned port =
      s.from_rabbitmq ? rabbitmq_metrics_port : s.management.port + metrics_port_offset;
  const bool is_own = port == s.management.port || port == s.cluster_listener.port ||
                      port == s.tls.management.port || port == s.tls.prometheus.port ||
                      std::ranges::any_of(s.amqp_listeners, [&](const auto& listener) {
                        return listener.second.port == port;
                      });
  if (port <= 65535 && !is_own) s.prometheus.port = static_cast<std::uint16_t>(port);
}

// The HTTP API needs a login and the metrics do not, so opening the one must not open the other.
// In the image, publishing a port is a step of its own.
std::string default_metrics_host(const Settings& s) {
  const bool follows_management = s.prometheus_port_given || s.prometheus_needs_login ||
                                  s.image.in_image || is_loopback_host(s.management.host);
  return follows_management ? s.management.host : "localhost";
}

void fill_in_listeners(Settings& s, bool has_ipv6) {
  if (s.amqp_listeners.empty() && !s.amqp_listeners_off) s.amqp_listeners["default"] = {"", 5672};
  fill_in_client_listeners(s.amqp_listeners, s.from_rabbitmq, has_ipv6);
  fill_in_client_listeners(s.tls.amqp_listeners, s.from_rabbitmq, has_ipv6);
  for (PluginListeners& plugin : s.plugins.values) {
    fill_in_client_listeners(plugin.tcp, s.from_rabbitmq, has_ipv6);
    fill_in_client_listeners(plugin.tls, s.from_rabbitmq, has_ipv6);
  }
  fill_in_loopback(s.tls.management, has_ipv6);
  fill_in_loopback(s.tls.prometheus, has_ipv6);
  fill_in_metrics_port(s);
  if (s.prometheus.host.empty()) s.prometheus.host = default_metrics_host(s);
  fill_in_loopback(s.management, has_ipv6);
  fill_in_loopback(s.prometheus, has_ipv6);
}

// RabbitMQ always has a folder for its logs, and a file there unless it is told otherwise.
void fill_in_log(Settings& s) {
  const bool wants_file = !s.log_dir.empty() || (s.from_rabbitmq && !s.log_console);
  if (s.log_file.empty() && wants_file) s.log_file = s.node_name + ".log";
  if (s.log_file == "false") s.log_file.clear();
  if (s.log_file.empty() || s.log_file.starts_with('/')) return;
  if (s.log_dir.empty() && s.from_rabbitmq) s.log_dir = s.data_dir + "/log";
  if (!s.log_dir.empty()) s.log_file = s.log_dir + "/" + s.log_file;
}

void fill_in_cluster(Settings& s) {
  if (s.cluster_name.empty()) s.cluster_name = s.node_name;
  if (!s.cluster_address.host.empty()) return;
  for (const auto& [number, node] : s.nodes) {
    if (node.name == s.node_name) s.cluster_address = node.cluster;
  }
  if (s.cluster_address.host.empty())
    s.cluster_address = {without_brackets(s.node_name.substr(s.node_name.find('@') + 1)),
                         s.cluster_listener.port};
}

// RabbitMQ's Python client for AMQP 1.0 requires this product name, and needs both workarounds.
void fill_in_workarounds(Settings& s, const Entries& entries) {
  const auto fill_in = [&](const std::string& key, bool& value) {
    if (std::ranges::count(entries, key, &Entry::key) == 0) value = s.product == "RabbitMQ";
  };
  fill_in("warren.amqp10_refuse_silently", s.amqp10_refuse_silently);
  fill_in("warren.amqp10_delay_attach_credit", s.amqp10_delay_attach_credit);
}

// What no single setting can see.
void check_together(const Settings& s, Report& report) {
  const auto need = [&](bool good, std::string_view text) {
    if (!good) report.problems.emplace_back(text);
  };
  need(s.raft_election_timeout_min <= s.raft_election_timeout_max,
       "raft.election_timeout_min_ms must not be above raft.election_timeout_max_ms");
  need(s.raft_heartbeat_interval * 2 < s.raft_election_timeout_min,
       "raft.heartbeat_interval_ms must be below half of raft.election_timeout_min_ms");
  need(s.raft_heartbeat_interval * 8 <= s.attach_grace,
       "attach.grace_ms must be at least eight times raft.heartbeat_interval_ms, because a leader "
       "delivers messages for at most half of that time after each answered heartbeat");
  need(s.raft_reset_jitter_min <= s.raft_reset_jitter_max,
       "raft.reset_jitter_min_ms must not be above raft.reset_jitter_max_ms");
  need(s.routing_lease_renewal + s.raft_election_timeout_max <= s.routing_lease,
       "routing.lease_ms must be at least routing.lease_renewal_ms plus "
       "raft.election_timeout_max_ms, or publishers would be stopped whenever the metadata leader "
       "changes");
  need(s.publish_window >= s.frame_max, "publish.window_bytes must not be below frame_max");
  need(is_utf8(s.node_name),
       fmt::format("{} is derived from this host's name, which is not UTF-8: set node.name",
                   as_utf8(s.node_name)));
  const ClusterSecurity& cluster = s.cluster_security;
  need(cluster.tls == "off" ||
           !(cluster.cacertfile.empty() || cluster.certfile.empty() || cluster.keyfile.empty()),
       "cluster.tls needs cluster.tls.cacertfile, cluster.tls.certfile and cluster.tls.keyfile: "
       "'warrenctl create_certificates' creates these files");
  need(s.cluster_listener.port != 0 && s.cluster_address.port != 0,
       "cluster.listener and cluster.address need a port, not 0: other nodes must know which port "
       "to connect to");
  need(s.mechanisms.empty() || !s.offered_mechanisms().empty(),
       "auth_mechanisms lacks PLAIN, AMQPLAIN and EXTERNAL, so nobody could log in: add one");
  const std::string s3_problem = s3_settings_problem(s.s3);
  need(s3_problem.empty(), s3_problem);
  check_auth_settings(s.auth, report);
  check_oauth_clients(s, report);
}

}  // namespace

Reading read_settings(const Sources& sources) {
  Reading reading;
  auto& [settings, report] = reading;
  const Gathered gathered = gather(sources, report);
  settings.from_rabbitmq = gathered.from_rabbitmq;
  settings.image = gathered.image;
  settings.files = report.files;
  const Entries entries = resolve(with_current_tls_keys(gathered.entries), report);
  settings.unknown_keys = report.unknown_keys;
  for (const Entry& entry : entries)
    if (const std::string problem = assign(settings, entry.key, entry.value); !problem.empty())
      problems_of_key(report, entry.key).push_back(entry.place + problem);
  name_node(settings, gathered.rabbitmq_host);
  const std::size_t problems_of_entries = report.problems.size();
  if (report.problems.empty()) plan_discovery(settings, gathered.entries, report);
  fill_in_cluster(settings);
  complete_plugin_listeners(settings, entries, report);
  complete_tls_listeners(settings, entries, report);
  fill_in_listeners(settings, sources.has_ipv6);
  fill_in_log(settings);
  fill_in_workarounds(settings, entries);
  const auto is_given = [&entries](const char* key) {
    return std::ranges::count(entries, key, &Entry::key) != 0;
  };
  settings.locator_given = is_given("queue_leader_locator");
  settings.memory_limit_given = is_given("vm_memory_high_watermark.absolute");
  settings.entry_cache_given = is_given("warren.entry_cache_bytes");
  restrict_bitnami_login(settings, entries, report);
  if (report.problems.empty()) check_together(settings, report);
  fill_in_from_aws_variables(settings.s3, {sources.environment.begin(), sources.environment.end()});
  if (settings.image.in_image && !sources.is_for_tool)
    for (std::string& problem : check_kafka_service(
             settings, {sources.environment.begin(), sources.environment.end()}, Volumes()))
      report.problems.push_back(std::move(problem));
  if (sources.is_for_tool) report.problems.resize(problems_of_entries);
  return reading;
}

Problems Reading::problems() const {
  return fmt::format("{}", fmt::join(report.problems, "\n"));
}

std::expected<Settings, Problems> load(const Sources& sources) {
  Reading reading = read_settings(sources);
  if (!reading.report.problems.empty()) return std::unexpected(reading.problems());
  return std::move(reading.settings);
}

}  // namespace warren::config
