#include "broker/cluster/membership/formation.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/catalog/level_table.h"

namespace warren::cluster {

Formation::Formation(ConfiguredNode self, DiskId disk, std::vector<ConfiguredNode> configured,
                     bool forced, bool seeded)
    : self_(std::move(self)),
      disk_(disk),
      is_configured_(configured.empty() && !seeded),
      forced_(forced) {
  for (ConfiguredNode& node : configured) {
    if (node.name == self_.name)
      is_configured_ = true;
    else
      others_.push_back(std::move(node));
  }
  std::ranges::sort(others_, {}, &ConfiguredNode::name);
}

FormationStep Formation::decide(const std::map<std::string, ProbeAnswer>& round) const {
  const ProbeAnswer* member = nullptr;
  for (const auto& [name, answer] : round) {
    if (answer.empty) continue;
    if (member && member->cluster_id != answer.cluster_id)
      return Wait{
          fmt::format("{} and {} belong to different clusters; remove one of them from "
                      "cluster_formation.classic_config.nodes",
                      member->name, answer.name)};
    member = &answer;
  }
  return member ? enter(*member) : found(round);
}

FormationStep Formation::enter(const ProbeAnswer& member) const {
  for (const Founder& founder : member.founders)
    if (founder.disk == disk_ && founder.name == self_.name)
      return StartAsFounder{member.cluster_id, member.cluster_name, founder.node, member.founders,
                            member.founding_level};
  return JoinCluster{member.cluster_id, member.address};
}

FormationStep Formation::found(const std::map<std::string, ProbeAnswer>& round) const {
  if (!is_configured_)
    return Wait{fmt::format(
        "waiting to join a cluster: no cluster member answers at the configured addresses. Check "
        "cluster.join, and that all nodes have the same cluster.secret and cluster.tls. A new "
        "single node without a secret listens only on loopback. {} does not bootstrap a cluster, "
        "because it is not in cluster_formation.classic_config.nodes",
        self_.name)};
  std::vector<Founder> nodes{{NodeId(), self_.name, disk_, self_.address}};
  Level level = catalog::newest_level;
  for (const ConfiguredNode& other : others_) {
    auto answer = round.find(other.name);
    if (answer == round.end() && forced_) continue;
    if (answer == round.end())
      return Wait{
          fmt::format("waiting to bootstrap the cluster: no answer from {} at {}. Start that node, "
                      "or check its address, the firewall, cluster.secret and cluster.tls",
                      other.name, other.address)};
    if (answer->second.name != other.name)
      return Wait{
          fmt::format("{} is configured at {}, but {} answers there: correct "
                      "cluster_formation.classic_config.nodes",
                      other.name, other.address, answer->second.name)};
    nodes.push_back({NodeId(), other.name, answer->second.disk, other.address});
    level = std::min(level, answer->second.reads);
  }
  std::ranges::sort(nodes, {}, &Founder::name);
  if (nodes.front().name != self_.name)
    return Wait{fmt::format("waiting for {} to bootstrap the cluster", nodes.front().name)};
  for (std::uint32_t i = 0; i < nodes.size(); ++i)
    nodes[i].node = NodeId(i + 1);
  return FoundCluster{std::move(nodes), level};
}

bool Formation::accepts(const std::vector<Founder>& nodes) const {
  return std::ranges::any_of(nodes, [&](const Founder& founder) {
    return founder.name == self_.name && founder.disk == disk_;
  });
}

}  // namespace warren::cluster
