// The data of table.h: one row a setting, in the order in which an operator meets them.
#include <fmt/format.h>

#include <string>
#include <vector>

#include "broker/config/table.h"
#include "broker/config/values.h"

namespace warren::config {

namespace {

using S = Settings;
using Rows = std::vector<Setting>;
using Text = std::string_view;
constexpr std::uint64_t any = std::numeric_limits<std::uint64_t>::max();
constexpr std::uint64_t hour_ms = 3'600'000;

// An Assign that parses an endpoint into `field`.
Assign endpoint_into(Endpoint S::* field, std::uint16_t default_port) {
  return [field, default_port](S& s, Text, Text value) -> std::string {
    auto endpoint = parse_endpoint(value, (s.*field).host, default_port);
    if (!endpoint) return endpoint.error();
    s.*field = *std::move(endpoint);
    return {};
  };
}

std::string assign_amqp_listener(S& s, Text name, Text value) {
  auto endpoint = parse_endpoint(value, "0.0.0.0", 0);
  if (!endpoint) return endpoint.error();
  if (parse_port(value)) endpoint->host.clear();  // filled in by load
  s.amqp_listeners[std::string(name)] = *std::move(endpoint);
  s.amqp_listeners_off = false;
  return {};
}

std::string assign_unix_listener(S& s, Text name, Text value) {
  constexpr std::size_t longest = 107;  // that the system takes
  if (!value.starts_with('/') || value.size() > longest)
    return fmt::format("'{}' is not an absolute path of at most {} octets", value, longest);
  s.unix_listeners[std::string(name)] = value;
  return {};
}

std::string assign_node(S& s, Text number, Text value) {
  auto node = parse_node(value);
  if (!node) return node.error();
  s.nodes[*parse_number(number)] = *std::move(node);
  return {};
}

std::string assign_seeds(S& s, Text, Text value) {
  s.seeds.clear();
  for (const std::string& word : words(value)) {
    auto seed = parse_seed(word);
    if (!seed) return seed.error();
    s.seeds.push_back(*std::move(seed));
  }
  return {};
}

std::string assign_loopback_user(S& s, Text user, Text value) {
  const auto flag = parse_bool(value);
  if (!flag) return flag.error();
  std::erase(s.loopback_users, std::string(user));
  if (*flag) s.loopback_users.emplace_back(user);
  return {};
}

Assign text_into(std::string S::* where) {
  return [where](S& s, Text, Text value) -> std::string {
    if (value.empty()) return "a name is needed";
    s.*where = value;
    return {};
  };
}

std::string assign_user_tag(S& s, Text tag, Text value) {
  const auto flag = parse_bool(value);
  if (!flag) return flag.error();
  std::erase(s.default_user_tags, std::string(tag));
  if (*flag) s.default_user_tags.emplace_back(tag);
  return {};
}

std::string assign_memory_share(S& s, Text, Text value) {
  const auto share = parse_factor(value);
  if (!share || *share == 0 || *share > 1)
    return fmt::format("'{}' is not a part of the memory: above 0, at most 1, such as 0.4", value);
  s.memory_share = *share;
  return {};
}

// Keeps what `parsed` holds in `field`, or says what is wrong.
template <typename T>
std::string keep(T& field, const Parsed<T>& parsed) {
  if (!parsed) return parsed.error();
  field = *parsed;
  return {};
}

Assign port_into(Endpoint S::* where) {
  return [where](S& s, Text, Text value) { return keep((s.*where).port, parse_port(value)); };
}

Assign host_into(Endpoint S::* where) {
  return [where](S& s, Text, Text value) -> std::string {
    if (value.empty()) return "an address is needed";
    (s.*where).host = value;
    return {};
  };
}

Assign discovery_text(std::string Discovery::* where) {
  return [where](S& s, Text, Text value) {
    s.discovery.*where = value;
    return std::string();
  };
}

Assign discovery_number(std::uint64_t Discovery::* where, std::uint64_t most) {
  return [where, most](S& s, Text, Text value) {
    const auto number = parse_number(value);
    if (number && *number > most) return fmt::format("{} is more than {}", *number, most);
    return keep(s.discovery.*where, number);
  };
}

std::string assign_backend(S& s, Text, Text value) {
  constexpr Text module = "rabbit_peer_discovery_";
  std::string name = lower(value);
  if (name.starts_with(module)) name.erase(0, module.size());
  if (name == "classic" || name == "config") name = "classic_config";
  if (name == "kubernetes") name = "k8s";
  if (name != "classic_config" && name != "k8s" && name != "dns")
    return fmt::format(
        "'{}' is refused: Warren cannot find its nodes there, and each would serve alone. Write "
        "classic_config, and name the founders in cluster_formation.classic_config.nodes",
        value);
  s.discovery.backend = name;
  return {};
}

std::string assign_mechanism(S& s, Text name, Text value) {
  for (const char* known : {"PLAIN", "AMQPLAIN", "ANONYMOUS", "RABBIT-CR-DEMO"}) {
    if (lower(known) != lower(value)) continue;
    s.mechanisms[std::string(name)] = known;
    return {};
  }
  return fmt::format(
      "'{}' is refused: Warren has no TLS yet, and knows clients by their passwords "
      "only. Write PLAIN or AMQPLAIN",
      value);
}

// "none", a port, or address:port.
std::string assign_metrics_listener(S& s, Text, Text value) {
  s.prometheus_port_given = true;
  if (lower(value) == "none") return keep(s.prometheus.port, parse_port("0"));
  if (!value.contains(':')) return keep(s.prometheus.port, parse_port(value));
  return keep(s.prometheus, parse_endpoint(value, "", 0));
}

// With a slash before it, and none behind.
Assign path_into(std::string S::* where) {
  return [where](S& s, Text, Text value) {
    while (value.ends_with('/'))
      value.remove_suffix(1);
    s.*where = (value.empty() || value.starts_with('/') ? "" : "/") + std::string(value);
    return std::string();
  };
}

std::string assign_node_name(S& s, Text, Text value) {
  if (!is_node_name(value)) {
    return fmt::format("'{}' is not a node name: name@host, such as warren@localhost", value);
  }
  s.node_name = value;
  return {};
}

std::string only_none(Text value) {
  return lower(value) == "none" ? "" : fmt::format("'{}' is not allowed here: only none", value);
}

Rows node_rows() {
  return {
      {"node.name", Unit::text, Assign(assign_node_name),
       "This node's stable name, as in cluster_formation.classic_config", 0, any, "",
       "warren@<host name>"},
      {"data_dir", Unit::text, &S::data_dir, "Everything that must survive a restart lies here"},
      {"warren.reactors", Unit::none, &S::reactors,
       "Threads for connections and groups; 0 is one a core, at most 8, and one for two cores", 0,
       64},
      {"listeners.tcp.$name", Unit::port, Assign(assign_amqp_listener),
       "AMQP without TLS, at this port or address. The registered port by default", 0, any, "",
       "5672"},
      {"listeners.tcp", Unit::text, Assign([](S& s, Text, Text value) {
         s.amqp_listeners.clear();
         s.amqp_listeners_off = true;
         return only_none(value);
       }),
       "none: no AMQP without TLS", 0, any, "", ""},
      {"listeners.unix.$name", Unit::text, Assign(assign_unix_listener),
       "AMQP at a Unix socket of this path, for clients on this machine", 0, any, "", ""},
      {"tcp_listen_options.backlog", Unit::none, &S::listen_backlog,
       "AMQP connections that may wait to be accepted", 1, 65535},
      {"pid_file", Unit::text, &S::pid_file, "Holds the process's id while it runs; empty: none"},
      {std::string(rabbitmq_folder_key), Unit::text, &S::rabbitmq_folder,
       "RabbitMQ's files in this folder are read after warren.conf: rabbitmq.conf, conf.d, "
       "advanced.config, enabled_plugins, rabbitmq-env.conf. /etc/rabbitmq for a node that is told "
       "nothing but its data_dir"},
  };
}

Rows http_rows() {
  return {
      {"management.tcp.port", Unit::port, port_into(&S::management),
       "HTTP API, which warrenctl uses too", 0, any, "", "15672"},
      {"management.tcp.ip", Unit::text, host_into(&S::management),
       "Its address. Loopback by default: it speaks no TLS yet", 0, any, "", "127.0.0.1"},
      {"management.path_prefix", Unit::text, path_into(&S::management_path_prefix),
       "The API answers below this path too, for a proxy that keeps it", 0, any, "", ""},
      {"management.enabled", Unit::flag, Assign([](S& s, Text, Text value) -> std::string {
         const auto flag = parse_bool(value);
         if (!flag) return flag.error();
         s.management_off = !*flag;
         return {};
       }),
       "Without it warrenctl cannot reach the node", 0, any, "", "true"},
      {"prometheus.tcp.port", Unit::port, Assign(assign_metrics_listener),
       "Metrics for Prometheus, without a login; none: no listener. If it is not set: 20 above "
       "management.tcp.port, or 15692 with RabbitMQ's files, provided that the port is free",
       0, any, "", "15692"},
      {"prometheus.tcp.ip", Unit::text, host_into(&S::prometheus),
       "Its address; by default management.tcp.ip", 0, any, "", ""},
      {"prometheus.tcp.listener", Unit::port, Assign(assign_metrics_listener),
       "Both as address:port, or none", 0, any, "", ""},
      {"prometheus.path", Unit::text, Assign([](S& s, Text part, Text value) {
         path_into (&S::prometheus_path)(s, part, value);
         return std::string(s.prometheus_path.empty() ? "a path is needed, such as /metrics" : "");
       }),
       "Where the metrics are", 0, any, "", "/metrics"},
      {"prometheus.return_per_object_metrics", Unit::flag, &S::prometheus_per_object,
       "That path gives the series of each queue and channel, not their sums"},
  };
}

Rows cluster_rows() {
  return {
      {"cluster.listener", Unit::port, Assign(endpoint_into(&S::cluster_listener, 0)),
       "Where other nodes reach this one (gRPC). Not port 0: nobody would know it", 0, any, "",
       "0.0.0.0:25672"},
      {"cluster.address", Unit::port, Assign(endpoint_into(&S::cluster_address, 25672)),
       "host:port that other nodes are told; by default the host of node.name", 0, any, "", ""},
      {"cluster_name", Unit::text, &S::cluster_name,
       "Shown to clients; by default the founding node's name"},
      {"distribution.listener.port_range.min", Unit::port, port_into(&S::cluster_listener),
       "The port of cluster.listener, and of founders that are named without one", 0, any, "",
       "25672"},
      {"distribution.listener.interface", Unit::text, host_into(&S::cluster_listener),
       "The address of cluster.listener", 0, any, "", "0.0.0.0"},
  };
}

Rows formation_rows() {
  return {
      {"cluster_formation.peer_discovery_backend", Unit::choice, Assign(assign_backend),
       "How the nodes of a new cluster find each other. k8s: the first pod of a StatefulSet founds "
       "it, and the others join. dns: nodes join by a name, and the founders must be listed. AWS, "
       "Consul and etcd are refused",
       0, any, "classic_config|k8s|dns", "classic_config"},
      {"cluster_formation.classic_config.nodes.$n", Unit::text, Assign(assign_node),
       "name@host[:port of its cluster.listener] of each founder; other nodes join them. Without "
       "any, and without cluster.join, the node founds a cluster of one",
       0, any, "", ""},
      {"cluster_formation.dns.hostname", Unit::text, discovery_text(&Discovery::dns_name),
       "For dns: a name with the addresses of the members", 0, any, "", ""},
      {"cluster_formation.k8s.seed_node", Unit::text, discovery_text(&Discovery::seed_node),
       "For k8s: name@host of the founder, if it is not the first pod", 0, any, "", ""},
      {"cluster_formation.k8s.ordinal_start", Unit::none,
       discovery_number(&Discovery::first_ordinal, 1000000), "For k8s: the number of the first pod",
       0, any, "", "0"},
      {"cluster_formation.k8s.hostname_suffix", Unit::text, discovery_text(&Discovery::host_suffix),
       "For k8s: what follows the pod's name in that of a node without node.name", 0, any, "", ""},
      {"cluster_formation.target_cluster_size_hint", Unit::none,
       discovery_number(&Discovery::size_hint, 1000),
       "Nodes that the cluster is to have. Above 1, a node that would serve alone does not start; "
       "for k8s, so many pods are asked before a cluster is founded",
       0, any, "", ""},
      {"cluster.join", Unit::text, Assign(assign_seeds),
       "host[:port] of any members, with commas between: a node with an empty disk joins their "
       "cluster. A name may stand for many, as that of a headless service",
       0, any, "", ""},
  };
}

Rows member_rows() {
  return {
      {"cluster.secret", Unit::text, &S::cluster_secret,
       "The same on all nodes, at least 16 characters. Once all have it, a node without it is "
       "refused"},
      {"cluster.secret_file", Unit::text, &S::cluster_secret_file,
       "A file that holds it, read where cluster.secret is not set"},
      {"warren.zone", Unit::text, &S::zone,
       "Nodes that can fail together name the same one. Copies of a group lie in different zones"},
      {"warren.lead_patience_ms", Unit::milliseconds, &S::lead_patience,
       "A node gets its share of the leaders once it has been in sync for so long, so that one "
       "that keeps failing gets none. 0: only by warrenctl rebalance",
       0, hour_ms},
      {"warren.wait_after_leave", Unit::flag, &S::wait_after_leave,
       "The process of a node that has left stays until it is stopped. For containers, which would "
       "be started again and join anew"},
      {"warren.queue_groups", Unit::none, &S::queue_groups,
       "Raft groups that host queues, when the cluster is founded: about the cluster's cores", 1,
       1024},
      {"warren.replicas", Unit::none, &S::replicas,
       "Copies of a queue group, at most the nodes; 3 survive the loss of one", 1, 7},
      {"warren.force_found", Unit::flag, &S::force_found,
       "An operator's explicit order to found a cluster, on an empty disk, of those configured "
       "nodes "
       "that answer: others join later. Only when none of "
       "the others holds a cluster's data; take it back afterwards"},
      {"test.placement", Unit::flag, &S::test_placement,
       "Tests only: queues go round robin over groups, in the order of their declaration"},
  };
}

Rows user_rows() {
  return {
      {"default_user", Unit::text, Assign(text_into(&S::default_user)),
       "Made when the cluster is founded, with all permissions in default_vhost", 0, any, "",
       "guest"},
      {"default_pass", Unit::text, &S::default_pass, "Its password"},
      {"default_vhost", Unit::text, Assign(text_into(&S::default_vhost)),
       "Made when the cluster is founded", 0, any, "", "/"},
      {"default_user_tags.$name", Unit::flag, Assign(assign_user_tag), "Tags of default_user", 0,
       any, "", "administrator = true"},
      {"loopback_users.$name", Unit::flag, Assign(assign_loopback_user),
       "This user may connect from this machine only: its password is known to all", 0, any, "",
       "guest = true"},
      {"loopback_users", Unit::text, Assign([](S& s, Text, Text value) -> std::string {
         s.loopback_users = lower(value) == "none" ? std::vector<std::string>{} : words(value);
         return {};
       }),
       "none, or user names with commas between", 0, any, "", "guest"},
      {"auth_mechanisms.$name", Unit::text, Assign(assign_mechanism),
       "PLAIN or AMQPLAIN: how clients may log in. Both, if none is named. EXTERNAL is refused", 0,
       any, "", ""},
      {"load_definitions", Unit::text, &S::definitions_path,
       "A file of definitions, or a folder of them, that is imported at the start. With it there "
       "is "
       "no default_user"},
      {"default_queue_type", Unit::choice, &S::default_queue_type,
       "Of a queue that names no type, in a virtual host that names none", 0, any,
       "classic|quorum|stream"},
  };
}

Assign default_into(std::string (VhostDefaults::*assign)(Text, Text)) {
  return [assign](S& s, Text part, Text value) { return (s.vhost_defaults.*assign)(part, value); };
}

Assign tag_into(std::map<std::string, std::string> S::* tags) {
  return [tags](S& s, Text name, Text value) {
    (s.*tags)[std::string(name)] = value;
    return std::string();
  };
}

Rows vhost_rows() {
  return {
      {"default_users.$name.$key", Unit::text, default_into(&VhostDefaults::assign_user),
       "A user who gets permissions in each new virtual host that fits: vhost_pattern, password, "
       "tags, configure, write, read"},
      {"default_policies.operator.$name.$key", Unit::text,
       default_into(&VhostDefaults::assign_policy),
       "An operator policy of each new virtual host that fits: vhost_pattern, queue_pattern, "
       "apply_to, expires, message_ttl, max_length, max_length_bytes, delivery_limit"},
      {"default_limits.vhosts.$name.$key", Unit::text, default_into(&VhostDefaults::assign_limit),
       "The limits of each new virtual host that fits: pattern, max_connections, max_queues"},
      {"vhost_max", Unit::none, &S::vhost_max, "This node makes no virtual host beyond so many", 0,
       1'000'000},
  };
}

Rows tag_rows() {
  return {
      {"node_tags.$name", Unit::text, tag_into(&S::node_tags), "Shown in the overview and status"},
      {"cluster_tags.$name", Unit::text, tag_into(&S::cluster_tags),
       "Shown in the overview and cluster_status"},
  };
}

Rows amqp_rows() {
  return {
      {"heartbeat", Unit::seconds, &S::heartbeat_s,
       "Proposed to clients, which may choose another; 0 is none", 0, 65535},
      {"frame_max", Unit::bytes, &S::frame_max,
       "Largest frame either side may send; larger ones gain nothing", 8192, 16777216},
      {"initial_frame_max", Unit::bytes, &S::initial_frame_max,
       "The same before tune-ok: who is not logged in gets little memory", 4096, 131072},
      {"channel_max", Unit::none, &S::channel_max, "Channels a connection", 1, 65535},
      {"max_message_size", Unit::bytes, &S::max_message_size,
       "A larger body closes the channel (406) once it has passed; it is not kept", 1, 536870912},
      {"handshake_timeout", Unit::milliseconds, &S::handshake_timeout,
       "From the first octet to connection.open", 100, hour_ms},
      {"channel_operation_timeout", Unit::milliseconds, &S::channel_operation_timeout,
       "A synchronous method that finds no leader for so long is answered 541", 100, hour_ms},
      {"publish.timeout_ms", Unit::milliseconds, &S::publish_timeout,
       "A publish that cannot be committed for so long is nacked", 100, hour_ms},
      {"consumer_timeout", Unit::milliseconds, &S::consumer_timeout,
       "A consumer of a quorum queue that does not acknowledge for so long is cancelled, and what "
       "it holds goes back; 0 is never. x-consumer-timeout of a consumer, its queue or a policy "
       "comes first, and holds for queues of every type",
       0, 10 * 8766 * hour_ms},
      {"consumer_max_per_channel", Unit::none, &S::consumer_max,
       "One more closes the connection (530)", 1, 1000000},
      {"default_consumer_prefetch", Unit::none, &S::default_prefetch,
       "Of a consumer on a channel without basic.qos; 0 is no bound", 0, 65535},
      {"warren.max_connections", Unit::none, &S::max_connections,
       "Connections to this node, and fewer where few files may be open (ulimit -Hn): the store, "
       "the "
       "other nodes and the HTTP API keep theirs. Who comes then is told so (530), and a few at a "
       "time at that",
       1, 1000000},
      {"product.name", Unit::text, &S::product, "Told to clients in server-properties"},
      {"product.version", Unit::text, &S::product_version, "Told to clients in server-properties"},
      {"rabbitmq_version", Unit::text, &S::rabbitmq_version,
       "The RabbitMQ level that the HTTP API implements; some clients insist on one"},
  };
}

Rows resource_rows() {
  return {
      {"vm_memory_high_watermark.absolute", Unit::bytes, &S::memory_limit,
       "Resident memory above which publishers are blocked; leaves room below 512 MiB", 67108864,
       any},
      {"vm_memory_high_watermark.relative", Unit::text, Assign(assign_memory_share),
       "The same as a part of this machine's memory, or of the container's: 0.4", 0, any, "", ""},
      {"disk_free_limit.absolute", Unit::bytes, &S::disk_free_limit,
       "Free disk below which publishers are blocked cluster-wide. The store must write before it "
       "can give room back: an eighth of the disk, at most 512 MiB, is the default and the least; "
       "what is set lower is raised to it",
       0, any},
      {"disk_free_limit.relative", Unit::text,
       Assign([](S& s, Text, Text value) { return keep(s.disk_free_share, parse_factor(value)); }),
       "The same as a multiple of the memory: 1.5", 0, any, "", ""},
      {"total_memory_available_override_value", Unit::bytes, &S::total_memory,
       "The memory that these are parts of; 0 is the machine's, or the container's"},
      {"publish.window_bytes", Unit::bytes, &S::publish_window,
       "Undecided octets of this node towards one group; then reading stops", 65536, 1073741824},
      {"publish.node_window_bytes", Unit::bytes, &S::publish_room,
       "The same towards all groups together, shared evenly by its reactors", 1048576, 1073741824},
      {"publish.part_bytes", Unit::bytes, &S::publish_part,
       "A longer body is written in parts of this size, each a log entry of its own", 4096,
       67108864},
      {"connection.window_bytes", Unit::bytes, &S::connection_window,
       "Unsent octets to one socket; then deliveries to it pause", 65536, 1073741824},
      {"warren.entry_cache_bytes", Unit::bytes, &S::entry_cache,
       "Recent entries of all groups in memory, half for followers, half for consumers", 1048576,
       any},
      {"warren.snapshot_after_bytes", Unit::bytes, &S::snapshot_after,
       "Log of a group after which it makes a snapshot at the latest", 1048576, any},
      {"warren.snapshot_interval_ms", Unit::milliseconds, &S::snapshot_interval,
       "Or after so long, with anything settled", 100, hour_ms},
  };
}

Rows timing_rows() {
  constexpr Unit ms = Unit::milliseconds;
  return {
      {"raft.heartbeat_interval_ms", ms, &S::raft_heartbeat_interval,
       "A tenth of the election timeout: several may be lost", 5, 10000},
      {"raft.election_timeout_min_ms", ms, &S::raft_election_timeout_min,
       "Silence after which a leader is thought gone; random between min and max", 20, 60000},
      {"raft.election_timeout_max_ms", ms, &S::raft_election_timeout_max, "See min", 20, 60000},
      {"raft.reset_jitter_min_ms", ms, &S::raft_reset_jitter_min,
       "Wait before the pre-vote after the stream to the leader was reset", 0, 10000},
      {"raft.reset_jitter_max_ms", ms, &S::raft_reset_jitter_max, "See min", 1, 10000},
      {"routing.lease_ms", ms, &S::routing_lease,
       "A node routes only so long on what it knows; at least the renewal plus an election", 100,
       60000},
      {"routing.lease_renewal_ms", ms, &S::routing_lease_renewal, "How often it asks", 10, 30000},
      {"attach.grace_ms", ms, &S::attach_grace,
       "How long a lost stream's consumers keep what they hold", 0, 60000},
      {"node.dead_timeout_refused_ms", ms, &S::dead_timeout_refused,
       "A node whose host refuses connections for so long is dead: its exclusive queues go", 100,
       hour_ms},
      {"node.dead_timeout_silent_ms", ms, &S::dead_timeout_silent,
       "The same for a node that says nothing: longer, since it may only be out of reach", 100,
       hour_ms},
      {"warren.shutdown_timeout_ms", ms, &S::shutdown_timeout,
       "After SIGTERM: up to half for others to come back whom the cluster would need without this "
       "node, the rest for handing over leaderships while clients are served, and for their "
       "goodbye",
       0, hour_ms},
  };
}

Rows log_rows() {
  constexpr const char* levels = "debug|info|warning|error|critical|none";
  return {
      {"log.console", Unit::flag, &S::log_console, "Log to standard error"},
      {"log.console.level", Unit::choice, &S::log_level, "Least level that is logged", 0, any,
       levels},
      {"log.file", Unit::text, &S::log_file,
       "Log to this file as well, which is made anew once it was moved away; empty or false: to "
       "none"},
      {"log.dir", Unit::text, &S::log_dir,
       "The folder of a log.file that names none. Without log.file, the file there is named after "
       "the node"},
      {"log.file.level", Unit::choice, &S::log_file_level, "Least level in the file", 0, any,
       levels},
  };
}

Rows make_table() {
  Rows all;
  for (Rows& rows : std::vector<Rows>{node_rows(), http_rows(), cluster_rows(), formation_rows(),
                                      member_rows(), user_rows(), vhost_rows(), tag_rows(),
                                      amqp_rows(), resource_rows(), timing_rows(), log_rows()}) {
    for (Setting& row : rows)
      all.push_back(std::move(row));
  }
  return all;
}

}  // namespace

std::span<const Setting> all_settings() {
  static const Rows table = make_table();
  return table;
}

}  // namespace warren::config
