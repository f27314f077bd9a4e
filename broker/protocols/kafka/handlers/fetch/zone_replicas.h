// ZoneReplicas: finds the other nodes in a consumer's zone to which a Fetch may send it (KIP-392).
// It does not know whether their replicas are current. Used for one request. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "broker/catalog/topics/requested_replicas.h"
#include "broker/catalog/topics/topic_directory.h"
#include "broker/protocols/kafka/handlers/topics/cluster_view.h"

namespace warren::kafka {

// False for an empty zone.
bool is_in_zone(const catalog::NodeInfo* node, std::string_view zone);

class ZoneReplicas {
 public:
  // The catalog, the listener and the zone outlive it. `usable` has the other nodes that answer
  // this one and accept clients.
  ZoneReplicas(const catalog::Snapshot& catalog, NodeId self, const Listener& listener,
               std::string_view zone, std::vector<NodeId> usable);

  // A quick check: if it is false, of() is empty for every partition in that group.
  bool may_redirect(GroupId group) const;
  // Only nodes that Metadata lists as brokers of their own and as replicas of that partition:
  // Java's consumer ignores any other. Empty if this node is in the zone and has a replica.
  std::vector<NodeId> of(const catalog::TopicDefinition& topic, std::int32_t index, GroupId group);

 private:
  const catalog::Snapshot& catalog_;
  const NodeId self_;
  const Listener& listener_;
  const std::string_view zone_;
  const std::vector<NodeId> usable_;
  std::optional<ClusterView> view_;
  const catalog::TopicDefinition* topic_ = nullptr;  // of the next two fields
  std::uint32_t factor_ = 0;
  catalog::ReplicaAssignment assignment_;
};

}  // namespace warren::kafka
