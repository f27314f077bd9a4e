#include "tests/simulation/sim_wire.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "broker/peers/queries.h"
#include "tests/simulation/catch_up/sim_transfer.h"
#include "tests/simulation/cluster.h"

namespace warren::simulation {

SimWire::SimWire(Cluster& cluster, NodeId self)
    : cluster_(cluster),
      self_(self),
      started_(cluster.world.now()),
      catches_up_as_released_(cluster.has_released_nodes && cluster.world.chance(400)) {}

void SimWire::send(NodeId node, const std::vector<raft::Message>& urgent,
                   const std::vector<raft::Message>& bulk) {
  for (const auto* sent : {&urgent, &bulk}) {
    std::vector<raft::Message> half = *sent;
    if (cluster_.intercept) std::erase_if(half, cluster_.intercept);
    if (half.empty()) continue;
    if (catches_up_as_released_)
      for (raft::Message& message : half)
        message.needed_from = {};
    cluster_.world.packet(self_, node, [&cluster = cluster_, node, messages = std::move(half)] {
      if (Process* to = cluster.process(node)) to->receiver().receive(messages);
    });
  }
}

// One by one, so that a stream can break between any two.
template <typename Messages>
void SimWire::stream(NodeId node, const Messages& messages) {
  for (const auto& message : messages)
    cluster_.stream(self_, node, [&cluster = cluster_, from = self_, node, message](Process& to) {
      if (std::is_same_v<Messages, session::ToClients> && !cluster.hears_leaders(node, from))
        return;
      to.lanes().receive(from, Messages{message});
    });
}
template void SimWire::stream(NodeId, const session::ToHosts&);
template void SimWire::stream(NodeId, const session::ToClients&);

void SimWire::send_snapshot(peers::SnapshotJob job) {
  auto& waiting = transfers_[NodeId(job.to.node)];
  waiting.push_back(std::make_shared<SimTransfer>(cluster_, self_, std::move(job), [&waiting] {
    waiting.pop_front();
    if (!waiting.empty()) waiting.front()->start();
  }));
  if (waiting.size() == 1) waiting.front()->start();
}

void SimWire::call(const peers::Where& whom, std::string_view method, std::string request,
                   Milliseconds time_limit, peers::Replied done) {
  const auto* address = std::get_if<std::string>(&whom);
  const NodeId node =
      address ? NodeId(static_cast<std::uint32_t>(std::stoul(*address))) : std::get<NodeId>(whom);
  if (node == self_) return answers().answer(method, request, std::move(done));
  const auto once = [alive = std::weak_ptr(alive_),
                     waits = std::make_shared<peers::Replied>(std::move(done))](
                        const std::optional<std::string>& reply) {
    if (!alive.expired() && *waits) std::exchange(*waits, nullptr)(reply);
  };
  World& world = cluster_.world;
  // A connection that breaks says so before the time is over.
  const Milliseconds patience = world.faulty && world.chance(800) ? Milliseconds(250) : time_limit;
  world.after(patience, [once] { once(std::nullopt); });
  world.packet(self_, node, [=, &world, &cluster = cluster_, from = self_] {
    const auto respond = [=, &world](const std::optional<std::string>& reply) {
      world.packet(node, from, [once, reply] { once(reply); });
    };
    Process* to = cluster.process(node);
    if (to != nullptr) return to->wire().answers().answer(method, request, respond);
    const auto claimant = cluster.claimants.find(node);
    if (method != peers::Probe::method || claimant == cluster.claimants.end())
      return respond(std::nullopt);
    respond(claimant->second.SerializeAsString());
  });
}

std::vector<NodeId> SimWire::reachable_nodes() const {
  std::vector<NodeId> nodes{self_};
  for (NodeId node(1); node.value <= cluster_.size(); ++node)
    if (node != self_ && cluster_.up(node) && cluster_.world.connected(self_, node))
      nodes.push_back(node);
  return nodes;
}

// Keepalives are not simulated: a node is heard until its link is cut or its process ends.
std::vector<raft::UnheardNode> SimWire::unheard_nodes() const {
  const BootTime now = cluster_.world.now();
  std::vector<raft::UnheardNode> unheard;
  for (NodeId node(1); node.value <= cluster_.size(); ++node) {
    const World::Cut* cut = cluster_.world.find_cut(node, self_);
    if (node == self_ || (cut == nullptr && cluster_.up(node))) continue;
    const BootTime heard =
        std::min(cut ? cut->since : now, cluster_.up(node) ? now : cluster_.down_since(node));
    const auto silence = std::chrono::floor<Milliseconds>(now - std::max(heard, started_));
    const bool refuses = refused_for(node).has_value();
    if (!refuses && silence < Milliseconds(600)) continue;
    unheard.push_back({node.value, static_cast<std::uint32_t>(silence.count()), refuses});
    if (refuses || silence > Milliseconds(1500)) cluster_.long_unheard_at[node] = now;
  }
  return unheard;
}

std::optional<BootTime> SimWire::refused_for(NodeId node) const {
  if (const World::Cut* cut = cluster_.world.find_cut(self_, node); cut && cut->rejected_since)
    return cluster_.world.now() - *cut->rejected_since;
  if (cluster_.up(node) || !cluster_.world.connected(self_, node)) return std::nullopt;
  return cluster_.world.now() - cluster_.down_since(node);
}

}  // namespace warren::simulation
