#include "broker/protocols/stream_protocol/broker_list.h"

#include <optional>

namespace warren::stream_protocol {

void BrokerList::place(StreamMetadata& stream, GroupId group,
                       const service::LogReplicas& replicas) {
  std::vector<NodeId> members = replicas.members;
  if (const catalog::GroupInfo* placed = catalog_.group(group); placed && !replicas.leader)
    for (const catalog::MemberAssignment& member : placed->desired)
      members.push_back(member.node);
  stream.code = Code::ok;
  if (replicas.leader) {
    stream.leader = reference_of(replicas.leader);
    // Any node accepts publishes, so this one can stand in for the leader.
    if (stream.leader == no_broker) stream.leader = reference_of(self_);
  }
  for (const NodeId member : members)
    if (const auto reference = reference_of(member);
        reference != no_broker && reference != stream.leader)
      stream.replicas.push_back(reference);
}

std::uint16_t BrokerList::reference_of(NodeId node) {
  const auto [known, is_new] = references_.try_emplace(node, no_broker);
  if (!is_new) return known->second;
  std::optional<catalog::AdvertisedAddress> address;
  if (node == self_)
    address = listener_.address;
  else if (const auto* info = catalog_.node(node); info && !info->away() && !info->drained())
    address = catalog::advertised_address(catalog_, info->name, listener_.name);
  if (!address) return no_broker;
  known->second = static_cast<std::uint16_t>(brokers_.size());
  brokers_.push_back({known->second, std::move(address->host), address->port});
  return known->second;
}

}  // namespace warren::stream_protocol
