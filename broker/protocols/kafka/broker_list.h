// BrokerList: the nodes that one response may name, each with the address that belongs to the
// listener through which the asking client came. It has this node, and every other one that has a
// listener of that name and that the catalog shows as running and not drained. Pure.
#pragma once

#include <cstdint>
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

  // Ordered by id.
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
};

}  // namespace warren::kafka
