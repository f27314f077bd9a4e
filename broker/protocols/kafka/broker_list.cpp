#include "broker/protocols/kafka/broker_list.h"

#include <algorithm>
#include <utility>

namespace warren::kafka {

BrokerList::BrokerList(const catalog::Snapshot& catalog, NodeId self, const Listener& listener)
    : self_(self) {
  const auto add = [this](NodeId id, const catalog::NodeInfo* node,
                          catalog::AdvertisedAddress address) {
    Broker& broker =
        brokers_.emplace_back(Broker{broker_id(id), std::move(address.host), address.port});
    if (node != nullptr && node->description && !node->description->zone.empty())
      broker.rack = node->description->zone;
  };
  add(self, catalog.node(self), listener.address);
  catalog.for_each_node([&](const catalog::NodeInfo& node) {
    if (node.id == self || node.away() || node.drained()) return;
    if (auto address =
            catalog::advertised_address(catalog, node.name, listener.kind, listener.name))
      add(node.id, &node, *std::move(address));
  });
  std::ranges::sort(brokers_, {}, &Broker::id);
}

void BrokerList::remove(NodeId node) {
  if (node == self_) return;
  std::erase_if(brokers_, [node](const Broker& broker) { return broker.id == broker_id(node); });
}

const Broker* BrokerList::find(NodeId node) const {
  const auto found = std::ranges::find(brokers_, broker_id(node), &Broker::id);
  return found == brokers_.end() ? nullptr : &*found;
}

}  // namespace warren::kafka
