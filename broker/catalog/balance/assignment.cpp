#include "broker/catalog/balance/assignment.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace warren::catalog::balance {

namespace {

Load load_of(const QueueLoad& queue) {
  return queue.rate >= busy_rate ? Load{.rate = queue.rate, .busy = 1} : Load{.idle = 1};
}

// A new member may not have caught up, so the leader of a group that is not settled stays.
std::vector<NodeId> candidates_of(const GroupInfo& group, const std::vector<NodeId>& available) {
  const auto is_available = [&](NodeId node) { return std::ranges::count(available, node) != 0; };
  std::vector<NodeId> candidates;
  if (!group.settled || !is_available(group.desired.front().node)) return candidates;
  for (const MemberAssignment& member : group.desired)
    if (member.voter && is_available(member.node)) candidates.push_back(member.node);
  std::ranges::sort(candidates);
  return candidates;
}

}  // namespace

Load& Load::operator+=(const Load& other) {
  rate += other.rate;
  busy += other.busy;
  idle += other.idle;
  return *this;
}

Load& Load::operator-=(const Load& other) {
  rate -= other.rate;
  busy -= other.busy;
  idle -= other.idle;
  return *this;
}

Assignment::Assignment(const Situation& situation) : roster(situation.roster) {
  for (const NodeInfo& node : roster.nodes) {
    nodes[node.id] = {};
    if (situation.running.contains(node.id) && !node.away() && !node.leaving && !node.drained())
      available.push_back(node.id);
  }
  for (const GroupInfo& info : roster.groups) {
    if (info.id == catalog_group_id) continue;
    AssignedGroup& group = groups[info.id] = {&info, info.desired.front().node};
    if (situation.selected.contains(info.id)) group.candidates = candidates_of(info, available);
  }
  queues.reserve(situation.queues.size());
  for (const QueueLoad& queue : situation.queues) {
    queues.push_back({queue.id, queue.group, queue.group, load_of(queue), queue.is_movable});
    AssignedGroup& group = groups.at(queue.group);
    group.load += queues.back().load;
    nodes[group.leader] += queues.back().load;
  }
  std::ranges::sort(queues, {}, &AssignedQueue::id);
}

void Assignment::move_leader(AssignedGroup& group, NodeId to) {
  nodes[std::exchange(group.leader, to)] -= group.load;
  nodes[to] += group.load;
}

void Assignment::move_queue(AssignedQueue& queue, GroupId to) {
  AssignedGroup &source = groups.at(std::exchange(queue.group, to)), &target = groups.at(to);
  source.load -= queue.load;
  nodes[source.leader] -= queue.load;
  target.load += queue.load;
  nodes[target.leader] += queue.load;
}

std::vector<NodeId> Assignment::ranking(Measure measure) const {
  std::vector<NodeId> order = available;
  std::ranges::sort(order, std::greater(),
                    [&](NodeId node) { return std::pair(nodes.at(node).*measure, node); });
  return order;
}

}  // namespace warren::catalog::balance
