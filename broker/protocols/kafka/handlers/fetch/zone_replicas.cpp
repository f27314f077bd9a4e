#include "broker/protocols/kafka/handlers/fetch/zone_replicas.h"

#include <algorithm>
#include <cstddef>
#include <span>
#include <utility>

namespace warren::kafka {

bool is_in_zone(const catalog::NodeInfo* node, std::string_view zone) {
  return !zone.empty() && node != nullptr && node->description && node->description->zone == zone;
}

ZoneReplicas::ZoneReplicas(const catalog::Snapshot& catalog, NodeId self, const Listener& listener,
                           std::string_view zone, std::vector<NodeId> usable)
    : catalog_(catalog),
      self_(self),
      listener_(listener),
      zone_(zone),
      usable_(std::move(usable)) {}

bool ZoneReplicas::may_redirect(GroupId group) const {
  const catalog::GroupInfo* info = catalog_.group(group);
  if (info == nullptr) return false;
  if (info->desired_on(self_) != nullptr && is_in_zone(catalog_.node(self_), zone_)) return false;
  return std::ranges::any_of(info->desired, [this](const catalog::MemberAssignment& member) {
    return std::ranges::count(usable_, member.node) != 0 &&
           is_in_zone(catalog_.node(member.node), zone_);
  });
}

// The consumer has come here, so its metadata probably names this node as the leader.
std::vector<NodeId> ZoneReplicas::of(const catalog::TopicDefinition& topic, std::int32_t index,
                                     GroupId group) {
  if (!may_redirect(group)) return {};
  if (!view_) {
    SilentNodes unused;  // only responses that list the brokers may start a silent node's time
    view_.emplace(catalog_, self_, listener_, usable_, unused, BootTime(0));
  }
  const BrokerList& brokers = view_->brokers();
  if (brokers.is_merged(broker_id(self_))) return {};
  if (std::exchange(topic_, &topic) != &topic) {
    factor_ = catalog::requested_factor(topic).value_or(UINT32_MAX);
    assignment_ = catalog::requested_assignment(topic);
  }
  std::span<const std::int32_t> assigned;
  if (index < std::ssize(assignment_)) assigned = assignment_[static_cast<std::size_t>(index)];
  MetadataResponse::Partition shown = view_->partition_in(group, self_);
  view_->show_as_requested(shown, factor_, assigned);
  std::vector<NodeId> nodes;
  for (const std::int32_t id : shown.in_sync_replicas)
    if (const Broker* broker = brokers.find(node_of_broker(id));
        broker != nullptr && broker->rack == zone_ && !brokers.is_merged(id))
      nodes.push_back(node_of_broker(id));
  return nodes;
}

}  // namespace warren::kafka
