// Roster: the nodes and groups of one catalog snapshot, ordered by id. A pure value.
#pragma once

#include <algorithm>
#include <vector>

#include "broker/catalog/definitions.h"

namespace warren::catalog {

struct Roster {
  Layout layout;
  std::uint32_t replicas = 0;
  NodeId last_node;
  std::vector<NodeInfo> nodes;
  std::vector<GroupInfo> groups;  // the catalog group comes first

  // Returns null if the node does not exist.
  const NodeInfo* node(NodeId id) const {
    const auto at = std::ranges::find(nodes, id, &NodeInfo::id);
    return at == nodes.end() ? nullptr : &*at;
  }
  // The number of queue group replicas on the node, including those being moved off it.
  std::ptrdiff_t replicas_on(NodeId id) const {
    return std::ranges::count_if(groups, [id](const GroupInfo& group) {
      return group.id != catalog_group_id && group.names(id);
    });
  }
  bool settled() const { return std::ranges::all_of(groups, &GroupInfo::settled); }
  bool has_sizes() const {
    return std::ranges::any_of(groups, [](const GroupInfo& group) { return group.size_mib != 0; });
  }
  // True if the node is leaving and has handed over its replicas and its vote in the catalog group.
  bool may_stop(NodeId id) const {
    if (node(id) == nullptr || !node(id)->leaving || replicas_on(id) != 0) return false;
    const MemberAssignment* seat = groups.front().desired_on(id);
    return groups.front().settled && (seat == nullptr || !seat->voter);
  }
};

}  // namespace warren::catalog
