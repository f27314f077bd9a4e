#include "broker/cluster/placement/quorum_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <vector>

namespace warren::cluster {

namespace {

std::string names_of(const std::set<NodeId>& nodes, const catalog::Roster& roster) {
  std::vector<std::string> names;
  for (const NodeId id : nodes) {
    const catalog::NodeInfo* node = roster.node(id);
    const char* unknown = id <= roster.last_node ? "a removed node" : "a recently added node";
    names.push_back(node != nullptr ? node->name : unknown);
  }
  return fmt::format("{}", fmt::join(names, ", "));
}

}  // namespace

std::string explain_missing_quorum(const ReplicaInventory& inventory,
                                   const catalog::Roster& roster) {
  const auto waiting = groups_without_majority(inventory, roster);
  if (waiting.empty()) return {};
  std::set<std::uint64_t> disks;  // the disks that answered
  for (const auto& [group, replicas] : inventory.groups)
    for (const ReplicaReport& replica : replicas)
      disks.insert(replica.member.disk);
  std::set<NodeId> absent, abstaining;
  for (const catalog::GroupInfo& group : roster.groups) {
    if (!waiting.contains(group.id)) continue;
    for (const catalog::MemberAssignment& member : group.desired)
      if (std::ranges::count(inventory.nodes, member.node) == 0) absent.insert(member.node);
    const auto replicas = inventory.groups.find(group.id);
    if (replicas == inventory.groups.end()) continue;
    for (const ReplicaReport& replica : replicas->second) {
      if (replica.status.abstaining) abstaining.insert(NodeId(replica.member.node));
      for (const raft::MemberId& voter : replica.status.configuration.voters)
        if (!disks.contains(voter.disk)) absent.insert(NodeId(voter.node));
    }
  }
  // A node that runs with a new disk is named only if starting the others has not helped.
  const auto runs = [&](NodeId node) { return std::ranges::count(inventory.nodes, node) != 0; };
  if (!std::ranges::all_of(absent, runs)) std::erase_if(absent, runs);
  std::string text =
      fmt::format("{} groups have no majority of their replicas (no quorum).", waiting.size());
  if (!abstaining.empty())
    text += fmt::format(
        " Replicas on {} do not vote, because they may have lost acknowledged writes. They wait "
        "until a leader has caught them up or all other replicas have answered.",
        names_of(abstaining, roster));
  if (!absent.empty())
    text += fmt::format(
        " Start {} with the original disk, and nothing is lost. If that disk is permanently lost, "
        "run 'warrenctl force_recovery'.",
        names_of(absent, roster));
  return text;
}

bool has_quorum_without(NodeId node, ReplicaInventory inventory, const catalog::Roster& roster) {
  for (auto& [group, replicas] : inventory.groups)
    for (ReplicaReport& replica : replicas)
      replica.status.abstaining |= replica.member.node == node.value;
  return groups_without_majority(inventory, roster).empty();
}

}  // namespace warren::cluster
