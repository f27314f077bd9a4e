// BrokerList: the nodes that one response may name, each with the address that belongs to the
// listener through which the asking client came. It has this node, and every other one that has a
// listener of that name and that the catalog shows as running and not drained. Pure.
//
// Nodes that advertise one address, such as a load balancer's, appear to clients as one broker.
// Tools ask each broker for its groups, and could otherwise reach one node twice and miss another.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/protocols/kafka/connection_context.h"

namespace warren::kafka {

struct Broker {
  std::int32_t id = 0;
  std::string host;
  std::int32_t port = 0;
  std::optional<std::string> rack;  // the node's zone
};

constexpr std::int32_t broker_id(NodeId node) {
  return static_cast<std::int32_t>(node.value);
}

constexpr NodeId node_of_broker(std::int32_t id) {
  return NodeId(static_cast<std::uint32_t>(id));
}

class BrokerList {
 public:
  BrokerList(const catalog::Snapshot& catalog, NodeId self, const Listener& listener);
  explicit BrokerList(const ConnectionContext& context)
      : BrokerList(context.catalog(), context.node().session_id().node, context.listener) {}

  // For a node that is known to be down before the catalog says so. This node always stays.
  void remove(NodeId node);

  // The brokers that clients are told, one for each address.
  std::vector<Broker> announced() const;
  // The lowest id among the nodes with that node's address. It stays when that node is down.
  std::int32_t announced_id(std::int32_t id) const;
  // True if a client that connects to that node may reach this one.
  bool answers_for(std::int32_t id) const {
    return announced_id(id) == announced_id(broker_id(self_));
  }
  bool is_merged(std::int32_t id) const { return merged_ids_.contains(id); }

  // One for each node, ordered by id.
  const std::vector<Broker>& all() const { return brokers_; }
  // Null if the client cannot connect to that node.
  const Broker* find(NodeId node) const;
  const Broker& self() const { return *find(self_); }
  // Any node serves every request, so this one can stand in for another.
  const Broker& find_or_self(NodeId node) const {
    const Broker* found = find(node);
    return found != nullptr ? *found : self();
  }

 private:
  NodeId self_;
  std::vector<Broker> brokers_;
  std::map<std::int32_t, std::int32_t>
      merged_ids_;  // the announced id of each node that shares one
};

}  // namespace warren::kafka
