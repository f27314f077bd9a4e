// Health checks. Each exits with 0 or 69; with --silent the exit code is the only output.
#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "broker/config/listener_names.h"
#include "broker/ctl/command.h"
#include "broker/ctl/node_view.h"

namespace warren::ctl {

namespace {

namespace json = boost::json;

int verdict(const Options& options, bool passed, const std::string& text,
            json::object fields = {}) {
  if (options.has("--silent") && options.formatter != Formatter::json)
    return passed ? exit_ok : exit_unavailable;
  return (passed ? tell : tell_failure)(options, text, std::move(fields));
}

// Runs a health check of the HTTP API. A failure prints the reply's fields and names the queues.
int ask_health(const Options& options, const std::string& check, const std::string& passed) {
  const auto reply = get(options.target, "/api/health/checks/" + check, options.timeout);
  if (!reply) return report_unreachable(options, reply.error());
  if (reply->status == 200) return verdict(options, true, passed);
  if (reply->status != 503) return report_refusal(options, *reply);
  std::string text = cell_text(at(reply->body, "reason"));
  const json::array& queues = items_at(reply->body, "queues");
  for (const json::value& queue : queues)
    text += "\n" + cell_text(at(queue, "readable_name"));
  return verdict(options, false, text,
                 queues.empty() ? json::object() : json::object{{"queues", queues}});
}

// A drained node is not ready on purpose, and passes as it does in RabbitMQ.
int check_serving(const Options& options, const json::value& node, const std::string& passed) {
  if (flag_at(node, "drained")) return verdict(options, true, passed, {{"message", passed}});
  const auto ready = get(options.target, "/api/warren/ready", options.timeout);
  if (!ready) return report_unreachable(options, ready.error());
  if (ready->status == 200) return verdict(options, true, passed, {{"message", passed}});
  if (ready->status != 503) return report_refusal(options, *ready);
  return verdict(options, false,
                 fmt::format("Node {} is running, but cannot serve clients: {}",
                             display_text(node, "name"), cell_text(at(ready->body, "reason"))));
}

// Several commands share check_running. Each describes the check in its own words.
struct CheckWording {
  std::string subject;  // completes "Checking if"
  std::string passed;
};

CheckWording wording_of(const Options& options, const std::string& node, std::string_view product) {
  if (options.command == "check_virtual_hosts")
    return {"all vhosts are running", fmt::format("Node {} reported all vhosts as running", node)};
  if (options.command.starts_with("check_if_metadata_store"))
    return {"the metadata store is initialized",
            fmt::format("The metadata store on node {} is initialized", node)};
  return {fmt::format("{} is running", product),
          fmt::format("{} on node {} is fully booted and running", product, node)};
}

// is_running and is_booting only report the state. The others fail unless the node serves.
int check_running(const Options& options) {
  const Answer node = fetch(options, own_node);
  if (!node) return node.error();
  const std::string name = display_text(*node, "name"), state = display_text(*node, "state");
  // Scripts that call RabbitMQ's tools match on the product's name.
  const std::string_view product = options.as_rabbitmq() ? "RabbitMQ" : "Warren";
  const CheckWording wording = wording_of(options, name, product);
  say(options, fmt::format("Checking if {} on node {} ...", wording.subject, name));
  const bool runs = state == "running";
  const char* other = state == "stopped" ? "not running: start_app starts it" : "booting";
  const std::string text =
      runs ? wording.passed : fmt::format("{} on node {} is {}", product, name, other);
  if (!options.command.starts_with("is_"))
    return runs ? check_serving(options, *node, text) : verdict(options, false, text);
  const bool result = options.command == "is_running" ? runs : state == "starting";
  return tell(options, text, {{"result", result}, {"message", text}});
}

// The `alarms` command only reports alarms; it does not fail on them.
int check_alarms(const Options& options) {
  const bool only_local = options.command == "check_local_alarms";
  const Answer nodes = fetch(options, "/api/nodes");
  if (!nodes) return nodes.error();
  const std::string name = node_name(options);
  say(options, fmt::format("Asking node {} to report any {} resource alarms ...", name,
                           only_local ? "local" : "known"));
  json::array all, local, global;
  for (const json::value& alarm : alarms_of(items_of(*nodes))) {
    const bool is_local = display_text(alarm, "node") == name;
    if (!is_local && only_local) continue;
    all.push_back(alarm);
    (is_local ? local : global).emplace_back(alarm_line(alarm));
  }
  const std::string text =
      !all.empty() ? lines_of(all, alarm_line)
                   : fmt::format("Node {} reported no {}", name,
                                 only_local ? "local alarms" : "alarms, local or clusterwide");
  const json::object fields{{"node", name}, {"alarms", all}, {"local", local}, {"global", global}};
  return options.command == "alarms" ? tell(options, text, fields)
                                     : verdict(options, all.empty(), text, fields);
}

int check_listener(const Options& options) {
  const std::string field = options.command == "check_port_listener" ? "port" : "protocol";
  const std::string wanted = config::canonical_listener_name(options.argument(0));
  const Answer listeners = open_listeners(options);
  if (!listeners) return listeners.error();
  const std::string name = node_name(options);
  say(options, fmt::format("Asking node {} if there's an active listener for {} {} ...", name,
                           field, wanted));
  json::array found;
  for (const json::value& listener : items_of(*listeners)) {
    if (display_text(listener, field) == wanted)
      return verdict(
          options, true,
          fmt::format("A listener for {} {} is running on node {}.", field, wanted, name),
          {{"node", name}, {field, at(listener, field)}});
    found.push_back(at(listener, field));
  }
  return verdict(options, false,
                 fmt::format("No listener for {} {} is active on node {}. Active listeners: {}",
                             field, wanted, name, cell_text(found)),
                 {{"missing", wanted}, {field + "s", found}, {"listeners", *listeners}});
}

// Connect to a listener's bound address only if warrenctl runs on the node's machine.
std::string host_for(const Options& options, const json::value& listener) {
  const std::string bound = display_text(listener, "ip_address");
  const bool is_here = options.target.host == "localhost" || options.target.host == "::1" ||
                       options.target.host.starts_with("127.");
  const bool on_all = bound == "::" || bound == "0.0.0.0";
  return options.value("--address").value_or(is_here && !on_all ? bound : options.target.host);
}

int check_port_connectivity(const Options& options) {
  const Answer listeners = open_listeners(options);
  if (!listeners) return listeners.error();
  const std::string name = node_name(options);
  say(options, fmt::format("Testing TCP connections to all active listeners on node {} ...", name));
  std::string ports;
  json::array failures;
  for (const json::value& listener : items_of(*listeners)) {
    const auto port = static_cast<std::uint16_t>(integer_at(listener, "port"));
    if (port == 0) continue;  // a Unix socket
    ports += fmt::format("{}{}", ports.empty() ? "" : ", ", port);
    if (!takes_connections(host_for(options, listener), port, options.timeout))
      failures.push_back(listener);
  }
  if (!failures.empty())
    return verdict(options, false,
                   "Could not connect to these listeners:\n" + lines_of(failures, listener_line),
                   {{"node", name}, {"failures", failures}});
  return verdict(options, true,
                 fmt::format("Successfully connected to ports {} on node {}", ports, name),
                 {{"node", name}, {"listeners", *listeners}});
}

std::string expiry_line(const json::value& listener) {
  std::string line = fmt::format("{} on port {}:", display_text(listener, "protocol"),
                                 display_text(listener, "port"));
  for (const std::string file : {"certfile", "cacertfile", "crlfile"})
    for (const json::value& date : items_at(listener, file + "_expires_on"))
      line += fmt::format(" {} expires on {}.", cell_text(at(listener, file)), cell_text(date));
  return line;
}

int check_certificate_expiration(const Options& options) {
  const std::int64_t within = options.number("--within", 4);
  const std::string unit = options.value("--unit").value_or("weeks");
  const auto reply =
      get(options.target,
          fmt::format("/api/health/checks/certificate-expiration/{}/{}", within, escape(unit)),
          options.timeout);
  if (!reply) return report_unreachable(options, reply.error());
  if (reply->status == 200)
    return verdict(options, true,
                   fmt::format("No certificates are expiring within {} {}.", within, unit));
  const json::array& expired = items_at(reply->body, "expired");
  if (expired.empty()) return report_refusal(options, *reply);
  return verdict(options, false, lines_of(expired, expiry_line), {{"expired", expired}});
}

std::string certificate_line(const json::value& row) {
  return fmt::format("{}: {} in {}, valid {}", cell_text(at(row, "protocol")),
                     cell_text(at(row, "subject")), cell_text(at(row, "file")),
                     cell_text(at(row, "validity")));
}

int list_certificates(const Options& options) {
  const Answer status = fetch(options, "/api/warren/status");
  if (!status) return status.error();
  const json::array& all = items_at(at(*status, "self"), "certificates");
  return tell(options,
              all.empty() ? "The node uses no certificates" : lines_of(all, certificate_line),
              {{"certificates", all}});
}

std::string trusted_certificate_line(const json::value& row) {
  return fmt::format("{}: {}, issued by {}, valid {}", cell_text(at(row, "name")),
                     cell_text(at(row, "subject")), cell_text(at(row, "issuer")),
                     cell_text(at(row, "validity")));
}

int list_trust_store_certificates(const Options& options) {
  const Answer rows = fetch(options, "/api/warren/trust-store");
  if (!rows) return rows.error();
  const json::array& all = items_of(*rows);
  return tell(options,
              all.empty() ? "The trust store is empty" : lines_of(all, trusted_certificate_line),
              {{"certificates", all}});
}

int refresh_trust_store(const Options& options) {
  const Answer refreshed = post(options, "/api/warren/trust-store/refresh");
  return refreshed ? tell(options, "The trust store has been refreshed") : refreshed.error();
}

int check_quorum_critical(const Options& options) {
  const std::string name = node_name(options);
  say(options,
      fmt::format("Checking if node {} is critical for quorum of any queues/streams ...", name));
  return ask_health(options, "node-is-quorum-critical",
                    fmt::format("Node {} reported no queues/streams with minimum quorum", name));
}

int check_leaders(const Options& options) {
  const std::string where =
      options.has("--across-all-vhosts") ? "all-vhosts" : "vhost/" + escape(options.vhost);
  say(options, fmt::format("Checking leader replicas of quorum queues matching '{}' ...",
                           options.argument(0)));
  return ask_health(options,
                    fmt::format("quorum-queues-without-elected-leaders/{}/pattern/{}", where,
                                escape(options.argument(0))),
                    "All queues that match have a leader");
}

int check_cluster_size(const Options& options) {
  const std::string name = node_name(options);
  say(options,
      fmt::format("Checking if target cluster size has been reached on node {} ...", name));
  return ask_health(options, "reached-target-cluster-size?count=running",
                    "Target cluster size has been reached on node " + name);
}

// A replica becomes a voter once it is in sync.
int check_initial_sync(const Options& options) {
  const Answer groups = fetch(options, "/api/warren/groups");
  if (!groups) return groups.error();
  const std::string name = node_name(options);
  std::size_t behind = 0;
  for (const json::value& group : items_of(*groups))
    for (const json::value& member : items_at(group, "members"))
      behind += at(group, "kind") != "catalog" && display_text(member, "node") == name &&
                !flag_at(member, "voter");
  return verdict(options, behind == 0,
                 fmt::format("Node {} has {} new replicas that are not in sync yet", name, behind));
}

int check_deprecated_features(const Options& options) {
  say(options, "Checking if any deprecated features are used ...");
  const Answer used = fetch(options, "/api/deprecated-features/used");
  if (!used) return used.error();
  json::array names;
  for (const json::value& feature : items_of(*used))
    names.push_back(at(feature, "name"));
  if (names.empty())
    return verdict(options, true, "Cluster reported no deprecated features in use");
  return verdict(options, false, lines_of(names, cell_text), {{"deprecated_features", names}});
}

constexpr Command checks_table[] = {
    {"check_running",
     Help("Checks that the node is running, has a quorum and is in sync", "",
          "A node in maintenance mode passes. For a liveness probe, use ping."),
     "", 0, 0, check_running},
    {"node_health_check", Help("Checks that the node can serve clients, like check_running"), "", 0,
     0, check_running},
    {"check_virtual_hosts",
     Help("Checks that the node can serve its virtual hosts", "",
          "Every virtual host runs on every node, so this has the same result as check_running."),
     "", 0, 0, check_running},
    {"check_if_metadata_store_is_initialized",
     Help("Checks that the node has loaded the definitions and can serve clients", "",
          "It has the same result as check_running."),
     "", 0, 0, check_running},
    {"check_if_metadata_store_is_initialized_with_data",
     Help("Checks that the node has loaded the definitions and can serve clients", "",
          "It has the same result as check_running."),
     "", 0, 0, check_running},
    {"is_running",
     Help("Reports whether the node is running", "", "The exit code is 0 for either answer."), "",
     0, 0, check_running},
    {"is_booting",
     Help("Reports whether the node is still starting", "",
          "The exit code is 0 for either answer."),
     "", 0, 0, check_running},
    {"check_alarms", Help("Checks that no node has a memory or disk alarm"), "", 0, 0,
     check_alarms},
    {"check_local_alarms", Help("Checks that this node has no memory or disk alarm"), "", 0, 0,
     check_alarms},
    {"alarms",
     Help("Lists the memory and disk alarms of all nodes", "",
          "The exit code is 0 even if there are alarms."),
     "", 0, 0, check_alarms},
    {"check_port_listener", Help("Checks that the node listens on a port", "5672"), "PORT", 1, 1,
     check_listener},
    {"check_protocol_listener",
     Help("Checks that the node has a listener for a protocol", "amqp",
          "PROTOCOL is amqp, amqps, http, https, prometheus, https/prometheus or clustering."),
     "PROTOCOL", 1, 1, check_listener},
    {"check_port_connectivity",
     Help("Checks that each of the node's listeners accepts a TCP connection",
          "--address 10.0.0.1"),
     "[-a|--address HOST]", 0, 0, check_port_connectivity},
    {"check_certificate_expiration",
     Help("Checks that none of the node's certificates expires soon", "--within 10 --unit days"),
     "[--within N] [--unit UNIT]", 0, 0, check_certificate_expiration},
    {"certificates", Help("Lists the certificates that the node has loaded"), "", 0, 0,
     list_certificates},
    {"list_trust_store_certificates", Help("Lists the client certificates that the node trusts"),
     "", 0, 0, list_trust_store_certificates},
    {"refresh_trust_store",
     Help("Reads the trusted client certificates again", "", "Run it on each node."), "", 0, 0,
     refresh_trust_store},
    {"check_if_node_is_quorum_critical",
     Help("Checks that no Raft group would lose quorum if the node stopped"), "", 0, 0,
     check_quorum_critical},
    {"check_for_quorum_queues_without_an_elected_leader",
     Help("Checks that every queue whose name matches PATTERN has a leader",
          "--across-all-vhosts '.*'"),
     "[-p VHOST] [--across-all-vhosts] PATTERN", 1, 1, check_leaders},
    {"check_if_new_quorum_queue_replicas_have_finished_initial_sync",
     Help("Checks that the new replicas on the node are in sync"), "", 0, 0, check_initial_sync},
    {"has_reached_target_cluster_size", Help("Checks that the expected number of nodes is running"),
     "", 0, 0, check_cluster_size},
    {"check_if_any_deprecated_features_are_used",
     Help("Checks that no deprecated feature is in use"), "", 0, 0, check_deprecated_features},
};

}  // namespace

std::span<const Command> check_commands() {
  return checks_table;
}

}  // namespace warren::ctl
