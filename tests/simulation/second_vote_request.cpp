#include "tests/simulation/second_vote_request.h"

#include <vector>

namespace warren::simulation {

void play_second_vote_request(Cluster& cluster) {
  using namespace std::chrono_literals;
  constexpr GroupId group(1);
  World& world = cluster.world;
  const NodeId voter = cluster.leader_of(group)->node();
  const NodeId first(voter.value % 3 + 1), second(first.value % 3 + 1);
  const auto restart_voter = [&] {
    cluster.crash(voter);
    cluster.start(voter);
  };

  // The voter must not learn of a winner, because it would then refuse the other request anyway.
  std::map<NodeId, raft::Message> requests;
  cluster.intercept = [&](const raft::Message& message) {
    if (message.group != raft_group::raft_id(group) || message.to.node != voter.value) return false;
    if (message.kind == raft::MessageKind::vote_request)
      requests[NodeId(message.from.node)] = message;
    return message.kind != raft::MessageKind::pre_vote_request;
  };
  world.cut(first, second);
  world.cut(second, first);
  restart_voter();
  if (world.run_until([&] { return requests.size() == 2; }, 500ms)) {
    cluster.process(voter)->receiver().receive({requests.at(first)});
    const auto has_won = [&] { return cluster.process(first)->status(group)->is_leader; };
    if (world.run_until(has_won, 300ms) && requests.at(first).term == requests.at(second).term) {
      restart_voter();
      world.run_until(world.now() + 50ms);
      ++world.tally["vote requested again after a crash"];
      cluster.process(voter)->receiver().receive({requests.at(second)});
      world.run_until(world.now() + 300ms);
    }
  }
  cluster.intercept = nullptr;
}

}  // namespace warren::simulation
