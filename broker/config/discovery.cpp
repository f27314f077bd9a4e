#include "broker/config/discovery.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/config/host_name.h"
#include "broker/config/pod_name.h"
#include "broker/config/values.h"

namespace warren::config {

namespace {

constexpr std::string_view backend_key = "cluster_formation.peer_discovery_backend";

// With a known size, all pods are initial nodes, so one that has lost its disk cannot bootstrap a
// second cluster. Otherwise, or if the seed node is none of them, that node is the only one.
std::vector<std::string> initial_pods(const Discovery& how, const std::optional<PodName>& pod) {
  std::vector<std::string> names;
  for (std::uint64_t i = 0; pod && i < std::max<std::uint64_t>(how.size_hint, 1); ++i)
    names.push_back(pod->user + pod->host(how.first_ordinal + i));
  if (how.seed_node.empty() || std::ranges::count(names, how.seed_node) != 0) return names;
  return {how.seed_node};
}

std::string plan_pods(Settings& s) {
  const std::uint16_t port = s.cluster_listener.port;
  const Discovery& how = s.discovery;
  const std::optional<PodName> pod = pod_named(s.node_name);
  if (!pod && how.seed_node.empty() && s.nodes.empty())
    return fmt::format(
        "k8s is refused: {} is not named after a pod of a StatefulSet, so it is unknown which node "
        "bootstraps the cluster. Set RABBITMQ_NODENAME=rabbit@POD-0.SERVICE, or list the initial "
        "nodes in cluster_formation.classic_config.nodes",
        s.node_name);
  if (s.nodes.empty())
    for (const std::string& name : initial_pods(how, pod)) {
      const auto initial_node = parse_node(fmt::format("{}:{}", name, port));
      if (!initial_node) return "k8s needs a seed_node as name@host, not " + name;
      s.nodes.emplace(s.nodes.size() + 1, *initial_node);
    }
  if (!pod) return {};
  if (pod->domain.size() > 1) s.seeds.push_back({pod->domain.substr(1), port});
  for (std::uint64_t i = 0; i < std::max<std::uint64_t>(how.size_hint, 3); ++i)
    s.seeds.push_back({pod->host(how.first_ordinal + i), port});
  return {};
}

// A name's addresses change over time. Without their number, nodes that each saw only themselves
// would bootstrap separate clusters.
std::string plan_dns(Settings& s) {
  if (s.discovery.dns_name.empty()) return "dns needs cluster_formation.dns.hostname";
  if (s.nodes.empty() && s.seeds.empty()) {
    if (s.discovery.size_hint < 2)
      return "dns is refused without the number of nodes: with only a DNS name, several nodes "
             "could each bootstrap a cluster. Set cluster_formation.target_cluster_size_hint to "
             "that number, which must be at least 2";
    s.discovery.bootstrap_votes = s.discovery.size_hint;
  }
  s.seeds.push_back({s.discovery.dns_name, s.cluster_listener.port});
  return {};
}

void check_initial_nodes(const Settings& s, Report& report) {
  std::map<std::string, std::uint64_t> names, addresses;
  for (const auto& [number, node] : s.nodes) {
    const std::uint64_t same_name = names.emplace(node.name, number).first->second;
    const std::uint64_t same_place = addresses.emplace(node.cluster.text(), number).first->second;
    if (same_name == number && same_place == number) continue;
    report.problems.push_back(fmt::format(
        "cluster_formation.classic_config.nodes.{} and .{} are both {}",
        same_name != number ? same_name : same_place, number,
        same_name != number ? node.name
                            : "at " + node.cluster.text() +
                                  ": write each as name@host:port, with its port for other nodes"));
  }
}

}  // namespace

void name_node(Settings& s, const std::string& rabbitmq_host) {
  s.named_after_host = s.node_name.empty();
  if (!s.named_after_host) return;
  const auto any_node = [&](const auto& fits) {
    return std::ranges::any_of(s.nodes, [&](const auto& node) { return fits(node.second.name); });
  };
  const bool among_rabbits =
      any_node([](const std::string& name) { return name.starts_with("rabbit@"); });
  s.node_name = "warren@" + host_name();
  if (any_node([&](const std::string& name) { return name == s.node_name; })) return;
  if (!among_rabbits && !(s.from_rabbitmq && s.nodes.empty())) return;
  s.node_name = s.discovery.host_suffix.empty()
                    ? "rabbit@" + rabbitmq_host
                    : "rabbit@" + short_host_name() + s.discovery.host_suffix;
  const std::string with_domain = "rabbit@" + host_name();
  if (any_node([&](const std::string& name) { return name == with_domain; }))
    s.node_name = with_domain;
}

void plan_discovery(Settings& s, const Entries& entries, Report& report) {
  const std::string& backend = s.discovery.backend;
  const std::string problem = backend == "k8s" ? plan_pods(s) : backend == "dns" ? plan_dns(s) : "";
  const bool is_alone = problem.empty() && s.nodes.empty() && s.seeds.empty();
  std::string backend_place;
  for (const Entry& entry : entries) {
    const std::string key = lower(entry.key);
    if (key == backend_key) backend_place = entry.place;
    const bool expects_others =
        key.starts_with("cluster_formation.k8s.") || key.starts_with("cluster_formation.dns.") ||
        (key == "cluster_formation.target_cluster_size_hint" && s.discovery.size_hint > 1);
    if (expects_others && is_alone)
      report.problems.push_back(
          fmt::format("{}{} is refused: no other nodes are configured, so this node would form its "
                      "own cluster. Set {}, cluster_formation.classic_config.nodes or "
                      "cluster.join, or remove this setting",
                      entry.place, entry.key, backend_key));
  }
  if (!problem.empty())
    report.problems.push_back(fmt::format("{}{}: {}", backend_place, backend_key, problem));
  check_initial_nodes(s, report);
}

}  // namespace warren::config
