// The settings of cluster formation, membership and Raft.
#include <fmt/format.h>

#include "broker/config/tables/rows.h"

namespace warren::config::tables {

namespace {

// An Assign that parses an endpoint into `field`.
Assign endpoint_into(Endpoint S::* field, std::uint16_t default_port) {
  return [field, default_port](S& s, Text, Text value) -> std::string {
    auto endpoint = parse_endpoint(value, (s.*field).host, default_port);
    if (!endpoint) return endpoint.error();
    s.*field = *std::move(endpoint);
    return {};
  };
}

Assign cluster_tls_text(std::string ClusterSecurity::* where) {
  return [where](S& s, Text, Text value) {
    s.cluster_security.*where = value;
    return std::string();
  };
}

std::string assign_cluster_tls(S& s, Text, Text value) {
  const std::string mode = lower(value);
  if (mode != "off" && mode != "both" && mode != "only")
    return fmt::format("'{}' is not a mode: use off, both or only", value);
  s.cluster_security.tls = mode;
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
        "'{}' is refused: Warren does not support this backend, so each node would form its own "
        "cluster. Use classic_config, and list the initial nodes in "
        "cluster_formation.classic_config.nodes",
        value);
  s.discovery.backend = name;
  return {};
}

}  // namespace

Rows cluster_rows() {
  return {
      {"cluster.listener", Unit::port, Assign(endpoint_into(&S::cluster_listener, 0)),
       "The address and port on which the node listens for other nodes (gRPC). The port must not "
       "be 0. Without a cluster secret or cluster.tls = only, the node listens only on loopback",
       0, any, "", "0.0.0.0:25672"},
      {"cluster.address", Unit::port, Assign(endpoint_into(&S::cluster_address, 25672)),
       "The host:port that other nodes use to reach this node. If unset, the host comes from "
       "node.name",
       0, any, "", ""},
      {"cluster_name", Unit::text, &S::cluster_name,
       "The cluster name shown to clients. If unset, it is the name of the node that bootstrapped "
       "the cluster"},
      {"distribution.listener.port_range.min", Unit::port, port_into(&S::cluster_listener),
       "The port of cluster.listener. It is also assumed for initial nodes that are listed without "
       "a port",
       0, any, "", "25672"},
      {"distribution.listener.interface", Unit::text, Assign(host_into(&S::cluster_listener)),
       "The address of cluster.listener", 0, any, "", "0.0.0.0"},
      {"cluster.tls", Unit::choice, Assign(assign_cluster_tls),
       "Mutual TLS between nodes. With both, the node prefers TLS and also accepts plain "
       "connections. With only, it refuses plain connections; in an existing cluster this takes "
       "effect once all nodes use TLS",
       0, any, "off|both|only", "off"},
      {"cluster.tls.cacertfile", Unit::text, cluster_tls_text(&ClusterSecurity::cacertfile),
       "A PEM file with the root CAs that issue the certificates of nodes"},
      {"cluster.tls.certfile", Unit::text, cluster_tls_text(&ClusterSecurity::certfile),
       "A PEM file with this node's certificate and any intermediate ones. It must cover the "
       "node's host, and allow both serverAuth and clientAuth"},
      {"cluster.tls.keyfile", Unit::text, cluster_tls_text(&ClusterSecurity::keyfile),
       "A PEM file with the key of cluster.tls.certfile"},
      {"cluster.tls.password", Unit::text, cluster_tls_text(&ClusterSecurity::password),
       "The password of cluster.tls.keyfile, if that is encrypted"},
  };
}

Rows formation_rows() {
  return {
      {"cluster_formation.peer_discovery_backend", Unit::choice, Assign(assign_backend),
       "How the nodes of a new cluster find each other. With classic_config, they are listed in "
       "cluster_formation.classic_config.nodes. With k8s, they are the pods of a StatefulSet. "
       "With dns, they are found through a DNS name. For both, their number is "
       "cluster_formation.target_cluster_size_hint. AWS, Consul and etcd are not supported",
       0, any, "classic_config|k8s|dns", "classic_config"},
      {"cluster_formation.classic_config.nodes.$n", Unit::text, Assign(assign_node),
       "One of the initial nodes, which bootstrap the cluster, as name@host or name@host:port with "
       "the port of its cluster.listener. Nodes that are not listed join them. Without this list "
       "and without cluster.join, the node bootstraps a single-node cluster",
       0, any, "", ""},
      {"cluster_formation.dns.hostname", Unit::text, discovery_text(&Discovery::dns_name),
       "For the dns backend: a DNS name that resolves to the members' addresses", 0, any, "", ""},
      {"cluster_formation.k8s.seed_node", Unit::text, discovery_text(&Discovery::seed_node),
       "For the k8s backend: name@host of the node that bootstraps the cluster, if it is not the "
       "first pod",
       0, any, "", ""},
      {"cluster_formation.k8s.ordinal_start", Unit::none,
       discovery_number(&Discovery::first_ordinal, 1000000),
       "For the k8s backend: the ordinal of the first pod", 0, any, "", "0"},
      {"cluster_formation.k8s.hostname_suffix", Unit::text, discovery_text(&Discovery::host_suffix),
       "For the k8s backend: the suffix that is appended to the pod's name to form the node's host "
       "name, if node.name is unset",
       0, any, "", ""},
      {"cluster_formation.target_cluster_size_hint", Unit::none,
       discovery_number(&Discovery::size_hint, 1000),
       "The expected number of nodes. If it is above 1, a node that knows no other nodes refuses "
       "to start. With the k8s and dns backends, this many empty nodes must agree to bootstrap a "
       "cluster",
       0, any, "", ""},
      {"cluster.join", Unit::text, Assign(assign_seeds),
       "Members of an existing cluster, as host or host:port, separated by commas. A node with an "
       "empty data directory joins their cluster. A name may resolve to several members, as a "
       "headless service does",
       0, any, "", ""},
  };
}

Rows member_rows() {
  return {
      {"cluster.secret", Unit::text, &S::cluster_secret,
       "The secret with which nodes authenticate each other. It must be the same on all nodes and "
       "have at least 16 characters. A node with peers does not start without it, unless "
       "cluster.tls is only"},
      {"cluster.secret_file", Unit::text, &S::cluster_secret_file,
       "A file that contains the cluster secret. It is read if cluster.secret is unset"},
      {"warren.zone", Unit::text, &S::zone,
       "The node's failure zone. Give the same zone to nodes that can fail together. The replicas "
       "of a Raft group are placed in different zones"},
      {"warren.machine", Unit::text, &S::machine,
       "The name of the machine that the node runs on. The replicas of a Raft group are placed on "
       "different machines. If unset, nodes that share a kernel count as one machine"},
      {"warren.lead_patience_ms", Unit::milliseconds, &S::lead_patience,
       "How long a node must be in sync before it gets its share of the leaders, so that an "
       "unstable node gets none. With 0, leaders are spread only by warrenctl rebalance",
       0, hour_ms},
      {"warren.balance_patience_ms", Unit::milliseconds, &S::balance_patience,
       "How long a change in the size of a Raft group, or in a node's disk space, must last before "
       "replicas are moved because of it",
       1000, 24 * hour_ms},
      {"queue_leader_locator", Unit::choice, &S::queue_leader_locator,
       "Where a new durable queue is led, unless a policy or an argument says otherwise: on the "
       "declaring node, or on the node that leads the fewest queues. If it is not set, imported "
       "and restored queues are balanced",
       0, any, "client-local|balanced"},
      {"warren.wait_after_leave", Unit::flag, &S::wait_after_leave,
       "Whether the process keeps running after the node has left its cluster. Use it in "
       "containers, which would otherwise restart and join again"},
      {"warren.unattended_start", Unit::flag, &S::unattended_start,
       "Set by the package's service at boot and during an upgrade. If true, a node that has left "
       "its cluster does not join again, and the service manager waits at most 20 s for the start"},
      {"warren.queue_groups", Unit::none, &S::queue_groups,
       "The minimum number of Raft groups for queues, read when the cluster is bootstrapped. With "
       "8 or more, groups are added until every reactor of every node leads one",
       1, 1024},
      {"warren.replicas", Unit::none, &S::replicas,
       "The number of replicas of each queue group, limited by the number of nodes. Three replicas "
       "tolerate the loss of one",
       1, 7},
      {"warren.force_found", Unit::flag, &S::force_found,
       "Bootstraps a cluster from the initial nodes that are reachable, without waiting for the "
       "others, which join later. It needs an empty data directory. Use it only if none of the "
       "other nodes has a cluster's data, and remove it afterwards"},
      {"test.placement", Unit::flag, &S::test_placement,
       "For tests only: assigns queues to Raft groups round-robin, in the order of declaration"},
  };
}

Rows timing_rows() {
  constexpr Unit ms = Unit::milliseconds;
  return {
      {"raft.heartbeat_interval_ms", ms, &S::raft_heartbeat_interval,
       "The interval between a Raft leader's heartbeats. Keep it well below the election timeout, "
       "so that several heartbeats can be lost",
       5, 10000},
      {"raft.election_timeout_min_ms", ms, &S::raft_election_timeout_min,
       "The shortest time without a message from the leader before a follower starts an election. "
       "The actual timeout is random, between this value and raft.election_timeout_max_ms",
       20, 60000},
      {"raft.election_timeout_max_ms", ms, &S::raft_election_timeout_max,
       "The upper bound of the random election timeout", 20, 60000},
      {"raft.reset_jitter_min_ms", ms, &S::raft_reset_jitter_min,
       "The shortest wait before a follower starts an election (pre-vote) after its connection to "
       "the leader was reset",
       0, 10000},
      {"raft.reset_jitter_max_ms", ms, &S::raft_reset_jitter_max,
       "The upper bound of the random wait that raft.reset_jitter_min_ms describes", 1, 10000},
      {"routing.lease_ms", ms, &S::routing_lease,
       "How long a node may route messages without confirming that its definitions are current. It "
       "must be at least routing.lease_renewal_ms plus raft.election_timeout_max_ms",
       100, 60000},
      {"routing.lease_renewal_ms", ms, &S::routing_lease_renewal,
       "How often a node renews its routing lease", 10, 30000},
      {"attach.grace_ms", ms, &S::attach_grace,
       "How long consumers keep their unacknowledged messages after their node was last heard, "
       "unless it refuses connections",
       0, 60000},
      {"node.dead_timeout_refused_ms", ms, &S::dead_timeout_refused,
       "A node whose host refuses connections for this long is considered dead, and its exclusive "
       "queues are deleted. It takes at least routing.lease_ms",
       100, hour_ms},
      {"node.dead_timeout_silent_ms", ms, &S::dead_timeout_silent,
       "A node that does not respond at all for this long is considered dead. The default is "
       "longer than node.dead_timeout_refused_ms, because the cause may be the network. It takes "
       "at least routing.lease_ms",
       100, hour_ms},
      {"warren.shutdown_timeout_ms", ms, &S::shutdown_timeout,
       "The time limit for a graceful shutdown after SIGTERM. If stopping would cost a quorum, the "
       "node waits up to half of this time for other nodes to return. It uses the rest to hand "
       "over its leaderships and to close client connections",
       0, hour_ms},
  };
}

}  // namespace warren::config::tables
