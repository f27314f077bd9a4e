// Health checks: each exits with 0 or with 69, and --silent leaves only that.
#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "broker/ctl/node_view.h"
#include "broker/ctl/verbs.h"

namespace warren::ctl {

namespace {

namespace json = boost::json;

int verdict(const Options& options, bool passed, const std::string& text,
            json::object fields = {}) {
  if (options.has("--silent") && options.formatter != Formatter::json)
    return passed ? exit_ok : exit_unavailable;
  return (passed ? tell : tell_failure)(options, text, std::move(fields));
}

// By a check of the HTTP API. Its own fields say what fails, and queues are named.
int ask_health(const Options& options, const std::string& check, const std::string& passed) {
  const auto reply = get(options.target, "/api/health/checks/" + check, options.timeout);
  if (!reply) return report_unreachable(options, reply.error());
  if (reply->status == 200) return verdict(options, true, passed);
  if (reply->status != 503) return report_refusal(options, *reply);
  std::string text = text_at(reply->body, "reason");
  const json::array& queues = list_at(reply->body, "queues");
  for (const json::value& queue : queues)
    text += "\n" + text_at(queue, "readable_name");
  return verdict(options, false, text,
                 queues.empty() ? json::object() : json::object{{"queues", queues}});
}

// is_running and is_booting only tell; the others fail where it does not run.
int check_running(const Options& options) {
  const Answer node = fetch(options, own_node);
  if (!node) return node.error();
  const std::string name = text_at(*node, "name"), state = text_at(*node, "state");
  say(options, fmt::format("Checking if RabbitMQ is running on node {} ...", name));
  const bool runs = state == "running";
  const char* other = state == "stopped" ? "not running: start_app starts it" : "booting";
  const std::string text =
      fmt::format("RabbitMQ on node {} is {}", name, runs ? "fully booted and running" : other);
  if (!options.verb.starts_with("is_")) return verdict(options, runs, text, {{"message", text}});
  const bool result = options.verb == "is_running" ? runs : state == "starting";
  return tell(options, text, {{"result", result}, {"message", text}});
}

// `alarms` only tells.
int check_alarms(const Options& options) {
  const bool only_local = options.verb == "check_local_alarms";
  const Answer nodes = fetch(options, "/api/nodes");
  if (!nodes) return nodes.error();
  const std::string name = node_name(options);
  say(options, fmt::format("Asking node {} to report any {} resource alarms ...", name,
                           only_local ? "local" : "known"));
  json::array all, local, global;
  for (const json::value& alarm : alarms_of(list_at(*nodes))) {
    const bool is_local = text_at(alarm, "node") == name;
    if (!is_local && only_local) continue;
    all.push_back(alarm);
    (is_local ? local : global).emplace_back(alarm_line(alarm));
  }
  const std::string text =
      !all.empty() ? lines_of(all, alarm_line)
                   : fmt::format("Node {} reported no {}", name,
                                 only_local ? "local alarms" : "alarms, local or clusterwide");
  const json::object fields{{"node", name}, {"alarms", all}, {"local", local}, {"global", global}};
  return options.verb == "alarms" ? tell(options, text, fields)
                                  : verdict(options, all.empty(), text, fields);
}

std::string protocol_named(std::string name) {
  std::ranges::transform(name, name.begin(), [](unsigned char c) { return std::tolower(c); });
  if (name == "amqp091" || name == "amqp0.9.1" || name == "amqp0-9-1" || name == "amqp0_9_1")
    return "amqp";
  if (name == "management" || name == "http_api" || name == "ui") return "http";
  if (name == "distribution" || name == "cli") return "clustering";
  return name == "prometheus" ? "http/prometheus" : name;
}

int check_listener(const Options& options) {
  const std::string field = options.verb == "check_port_listener" ? "port" : "protocol";
  const std::string wanted = protocol_named(options.argument(0));
  const Answer listeners = open_listeners(options);
  if (!listeners) return listeners.error();
  const std::string name = node_name(options);
  say(options, fmt::format("Asking node {} if there's an active listener for {} {} ...", name,
                           field, wanted));
  json::array found;
  for (const json::value& listener : list_at(*listeners)) {
    if (text_at(listener, field) == wanted)
      return verdict(
          options, true,
          fmt::format("A listener for {} {} is running on node {}.", field, wanted, name),
          {{"node", name}, {field, at(listener, field)}});
    found.push_back(at(listener, field));
  }
  return verdict(options, false,
                 fmt::format("No listener for {} {} is active on node {}. There are: {}", field,
                             wanted, name, cell_text(found)),
                 {{"missing", wanted}, {field + "s", found}, {"listeners", *listeners}});
}

// A listener on one address is tried there, but only where this is the node's machine.
std::string host_for(const Options& options, const json::value& listener) {
  const std::string bound = text_at(listener, "ip_address");
  const bool is_here =
      options.target.host == "localhost" || options.target.host.starts_with("127.");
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
  for (const json::value& listener : list_at(*listeners)) {
    const auto port = static_cast<std::uint16_t>(number_at(listener, "port"));
    if (port == 0) continue;  // a Unix socket
    ports += fmt::format("{}{}", ports.empty() ? "" : ", ", port);
    if (!takes_connections(host_for(options, listener), port, options.timeout))
      failures.push_back(listener);
  }
  if (!failures.empty())
    return verdict(options, false,
                   "These take no connection:\n" + lines_of(failures, listener_line),
                   {{"node", name}, {"failures", failures}});
  return verdict(options, true,
                 fmt::format("Successfully connected to ports {} on node {}", ports, name),
                 {{"node", name}, {"listeners", *listeners}});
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
  return ask_health(options, "reached-target-cluster-size",
                    "Target cluster size has been reached on node " + name);
}

// A copy gets its vote once it is in sync.
int check_initial_sync(const Options& options) {
  const Answer groups = fetch(options, "/api/warren/groups");
  if (!groups) return groups.error();
  const std::string name = node_name(options);
  std::size_t behind = 0;
  for (const json::value& group : list_at(*groups))
    for (const json::value& member : list_at(group, "members"))
      behind += at(group, "kind") != "catalog" && text_at(member, "node") == name &&
                !is_true(member, "voter");
  return verdict(options, behind == 0,
                 fmt::format("Node {} has {} new copies that are not in sync yet", name, behind));
}

int check_deprecated_features(const Options& options) {
  say(options, "Checking if any deprecated features are used ...");
  const Answer used = fetch(options, "/api/deprecated-features/used");
  if (!used) return used.error();
  json::array names;
  for (const json::value& feature : list_at(*used))
    names.push_back(at(feature, "name"));
  if (names.empty())
    return verdict(options, true, "Cluster reported no deprecated features in use");
  return verdict(options, false, lines_of(names, cell_text), {{"deprecated_features", names}});
}

constexpr Verb verbs[] = {
    {"check_running", "Has the node started, and was it not stopped since?", "", 0, 0,
     check_running},
    {"node_health_check", "The same", "", 0, 0, check_running},
    {"check_virtual_hosts", "The same: virtual hosts run where the node does", "", 0, 0,
     check_running},
    {"check_if_metadata_store_is_initialized", "The same: a node starts with its definitions", "",
     0, 0, check_running},
    {"check_if_metadata_store_is_initialized_with_data", "The same", "", 0, 0, check_running},
    {"is_running", "Tells whether the node runs, and exits with 0", "", 0, 0, check_running},
    {"is_booting", "Tells whether the node starts, and exits with 0", "", 0, 0, check_running},
    {"check_alarms", "Is no node short of memory or disk?", "", 0, 0, check_alarms},
    {"check_local_alarms", "The same of this node", "", 0, 0, check_alarms},
    {"alarms", "Names the alarms of all nodes, and exits with 0", "", 0, 0, check_alarms},
    {"check_port_listener", "Does the node listen on that port?", "PORT", 1, 1, check_listener},
    {"check_protocol_listener", "Does it listen for that protocol?", "PROTOCOL", 1, 1,
     check_listener},
    {"check_port_connectivity", "Does each of its listeners take a connection from here?",
     "[-a|--address HOST]", 0, 0, check_port_connectivity},
    {"check_if_node_is_quorum_critical", "Has every group a majority without this node?", "", 0, 0,
     check_quorum_critical},
    {"check_for_quorum_queues_without_an_elected_leader", "Has each queue that matches a leader?",
     "[-p VHOST] [--across-all-vhosts] PATTERN", 1, 1, check_leaders},
    {"check_if_new_quorum_queue_replicas_have_finished_initial_sync",
     "Are the new copies on this node in sync?", "", 0, 0, check_initial_sync},
    {"has_reached_target_cluster_size", "Do as many nodes run as are meant to?", "", 0, 0,
     check_cluster_size},
    {"check_if_any_deprecated_features_are_used", "Is nothing in use that is going to be removed?",
     "", 0, 0, check_deprecated_features},
};

}  // namespace

std::span<const Verb> check_verbs() {
  return verbs;
}

}  // namespace warren::ctl
