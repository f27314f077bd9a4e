// MoveTraffic: which nodes are copying replicas, as far as the catalog shows it. The planner asks
// before it starts another move. A group's leader sends, and its new member receives. A node that
// only loses a replica does no work. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "broker/base/ids.h"
#include "broker/catalog/roster.h"

namespace warren::cluster {

// The catalog knows only preferred leaders, and only the latest change of a group. If it names the
// wrong node, two copies share that node for a while, which costs only time.
class MoveTraffic {
 public:
  explicit MoveTraffic(const catalog::Roster& roster);

  bool sends(NodeId node) const { return senders_.contains(node); }
  bool receives(NodeId node) const { return receivers_.contains(node); }
  // The size of the replicas that are moving off the node, and still take its disk space.
  std::uint64_t outgoing_mib(NodeId node) const;

 private:
  void add(const catalog::Roster& roster, const catalog::GroupInfo& group);

  std::set<NodeId> senders_, receivers_;
  std::map<NodeId, std::uint64_t> outgoing_mib_;
};

}  // namespace warren::cluster
