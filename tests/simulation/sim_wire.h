// SimWire: one process's way to the others, over the world's network. Raft's messages and questions
// are packets, which get lost, doubled and overtaken; sessions have streams, which break.
#pragma once

#include <deque>
#include <map>
#include <memory>

#include "broker/peers/wire.h"

namespace warren::simulation {

class Cluster;
class SimTransfer;

class SimWire final : public peers::Wire {
 public:
  SimWire(Cluster& cluster, NodeId self);

  // The process sends and takes snapshots as 0.5.0 does, and reports no entries that it needs.
  bool catches_up_as_released() const { return catches_up_as_released_; }

  // A node's address is its number.
  void set_peers(const std::vector<peers::PeerAddress>&) override {}
  void send(NodeId node, const std::vector<raft::Message>& urgent,
            const std::vector<raft::Message>& bulk) override;
  void send(NodeId node, const session::ToHosts& messages) override { stream(node, messages); }
  void send(NodeId node, const session::ToClients& messages) override { stream(node, messages); }
  void send_snapshot(peers::SnapshotJob job) override;
  std::vector<NodeId> reachable_nodes() const override;
  std::vector<raft::UnheardNode> unheard_nodes() const override;
  bool reaches_leaders(NodeId node) const override { return !refused_for(node); }
  std::optional<BootTime> refused_for(NodeId node) const override;

  BootTime started() const { return started_; }

 private:
  void call(const peers::Where& whom, std::string_view method, std::string request,
            Milliseconds time_limit, peers::Replied done) override;
  template <typename Messages>
  void stream(NodeId node, const Messages& messages);

  Cluster& cluster_;
  const NodeId self_;
  const BootTime started_;
  const bool catches_up_as_released_;
  std::map<NodeId, std::deque<std::shared_ptr<SimTransfer>>> transfers_;  // one at a time runs
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace warren::simulation
