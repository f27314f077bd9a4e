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

std::vector<Bundle> bundles_of(std::vector<QueueLoad> queues) {
  std::ranges::sort(queues, {}, &QueueLoad::id);
  std::vector<Bundle> bundles;
  std::map<std::pair<GroupId, std::uint32_t>, std::size_t> related;
  for (const QueueLoad& queue : queues) {
    std::size_t at = bundles.size();
    if (queue.affinity != 0)
      at = related.try_emplace({queue.group, queue.affinity}, at).first->second;
    if (at == bundles.size()) bundles.push_back({.origin = queue.group, .group = queue.group});
    bundles[at].queues.push_back(queue.id);
    bundles[at].load += load_of(queue);
    bundles[at].is_movable &= queue.is_movable;
  }
  return bundles;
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

Assignment::Assignment(const Situation& situation)
    : roster(situation.roster), bundles(bundles_of(situation.queues)) {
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
  for (const Bundle& bundle : bundles) {
    AssignedGroup& group = groups.at(bundle.group);
    group.load += bundle.load;
    nodes[group.leader] += bundle.load;
  }
}

void Assignment::move_leader(AssignedGroup& group, NodeId to) {
  nodes[std::exchange(group.leader, to)] -= group.load;
  nodes[to] += group.load;
}

void Assignment::move_bundle(Bundle& bundle, GroupId to) {
  AssignedGroup &source = groups.at(std::exchange(bundle.group, to)), &target = groups.at(to);
  source.load -= bundle.load;
  nodes[source.leader] -= bundle.load;
  target.load += bundle.load;
  nodes[target.leader] += bundle.load;
}

std::vector<NodeId> Assignment::ranking(Measure measure) const {
  std::vector<NodeId> order = available;
  std::ranges::sort(order, std::greater(),
                    [&](NodeId node) { return std::pair(nodes.at(node).*measure, node); });
  return order;
}

}  // namespace warren::catalog::balance
