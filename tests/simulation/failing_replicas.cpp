#include "tests/simulation/failing_replicas.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "broker/cluster/failures/failed_group.h"

namespace warren::simulation {

void FailingReplicas::strike_soon() {
  world_.after(Milliseconds(world_.draw(1'500, 4'000)), [this] { strike(); });
}

void FailingReplicas::restart(NodeId node) {
  cluster_.crash(node);
  world_.after(Milliseconds(world_.draw(20, 500)), [this, node] { cluster_.start(node); });
}

void FailingReplicas::strike() {
  group_ = GroupId(static_cast<std::uint32_t>(world_.draw(0, cluster_.groups)));
  Process* leader = cluster_.leader_of(group_);
  if (leader == nullptr) return;
  const raft::Status status = *leader->status(group_);
  const raft_group::Step entry{status.last, status.term};
  const bool strikes_all = world_.chance(300);
  for (const raft::MemberId& member : status.configuration.voters) {
    const NodeId node(member.node);
    if (replica_on(node) == nullptr || (!strikes_all && world_.chance(500))) continue;
    const auto snapshot =
        cluster_.process(node)->store(group_).visible().at(raft_group::raft_id(group_)).snapshot;
    const raft_group::Step step = snapshot && world_.chance(300)
                                      ? raft_group::Step{snapshot->index, snapshot->term, true}
                                      : entry;
    world_.note(fmt::format("node {} fails at {} of group {}", node, step.index.value, group_));
    ++world_.tally["replica fails"];
    cluster_.machine(node).failures->records[group_] = {group_, step,
                                                        raft_group::Suspension::crash_limit};
    restart(node);
  }
}

const raft_group::Group* FailingReplicas::replica_on(NodeId node) {
  Process* process = cluster_.process(node);
  return process == nullptr ? nullptr : process->lanes().of(group_).groups().find(group_);
}

std::vector<NodeId> FailingReplicas::suspended_nodes() {
  std::vector<NodeId> nodes;
  for (NodeId node(1); node.value <= cluster_.size(); ++node)
    if (const auto* replica = replica_on(node); replica != nullptr && replica->is_suspended())
      nodes.push_back(node);
  return nodes;
}

// True if a suspended replica hears a leader, and one of its voters is not suspended.
bool FailingReplicas::has_working_voter() {
  return std::ranges::any_of(suspended_nodes(), [this](NodeId node) {
    const raft::Status status = *cluster_.process(node)->status(group_);
    return status.leader &&
           std::ranges::any_of(status.configuration.voters, [this](const auto& voter) {
             const auto* replica = replica_on(NodeId(voter.node));
             return replica != nullptr && !replica->is_suspended() &&
                    cluster_.machine(NodeId(voter.node)).member.disk == voter.disk;
           });
  });
}

void FailingReplicas::finish() {
  for (int second = 0; !world_.failed() && has_working_voter(); ++second) {
    if (second == 30)
      return world_.violation(
          fmt::format("a suspended replica of group {} is not repaired", group_));
    world_.run_until(world_.now() + Milliseconds(1'000));
  }
  for (NodeId node(1); node.value <= cluster_.size(); ++node)
    cluster_.machine(node).failures->records.clear();
  const std::vector<NodeId> suspended = suspended_nodes();
  for (const NodeId node : suspended) {
    ++world_.tally["corrected build resumes a replica"];
    restart(node);
  }
  if (!suspended.empty()) world_.run_until(world_.now() + Milliseconds(5'000));
}

void FailingReplicas::give_up() {
  const auto wait = [this](std::uint64_t ms) { world_.run_until(world_.now() + Milliseconds(ms)); };
  group_ = GroupId(1);
  cluster_.checks_entries = false;
  const std::vector<NodeId> nodes = cluster_.serving();
  for (const NodeId node : nodes) {
    const auto snapshot =
        cluster_.process(node)->store(group_).durable().at(raft_group::raft_id(group_)).snapshot;
    if (!snapshot) return;
    cluster_.machine(node).failures->records[group_] = {
        group_, {snapshot->index, snapshot->term, true}, raft_group::Suspension::crash_limit};
    restart(node);
  }
  wait(5'000);
  for (int attempt = 0; !world_.failed() && !suspended_nodes().empty(); ++attempt) {
    if (attempt == 20) return world_.violation("the group cannot be given up");
    ++world_.tally["group given up"];
    Process& asked = *cluster_.process(nodes.front());
    cluster::give_up_group(asked.wire(), asked.catalog(), group_, EntryIndex(), [](const auto&) {});
    wait(world_.draw(1, 40));
    const NodeId victim = nodes[world_.draw(0, nodes.size() - 1)];
    if (world_.chance(300)) cluster_.machine(victim).failures->records.clear();
    restart(victim);
    wait(5'000);
  }
  restart(nodes.back());
  wait(5'000);
  std::map<EntryIndex, std::uint32_t> digests;
  for (const NodeId node : nodes) {
    const raft_group::GroupState& state = *cluster_.process(node)->state(group_);
    if (digests.try_emplace(state.applied(), state.digest()).first->second != state.digest())
      world_.violation("the replicas of a group that was given up differ");
  }
  if (cluster_.leader_of(group_) == nullptr || !suspended_nodes().empty())
    world_.violation("a group that was given up does not serve");
}

}  // namespace warren::simulation
