#include "broker/catalog/balance/balance_plan.h"

#include <algorithm>
#include <map>
#include <utility>

#include "broker/catalog/balance/assignment.h"
#include "broker/catalog/balance/leader_search.h"
#include "broker/catalog/balance/queue_search.h"

namespace warren::catalog::balance {

namespace {

// Moving a queue changes the weight of two groups, after which a leader may be worth moving.
// Returns the rest of `budget`, the number of queues that may move.
std::size_t even_out(Assignment& assignment, std::size_t budget) {
  for (const Measure measure : {&Load::rate, &Load::idle}) {
    move_leaders(assignment, measure);
    while (budget != 0 && move_queues(assignment, measure, budget))
      move_leaders(assignment, measure);
  }
  return budget;
}

void add_steps(const Assignment& assignment, Plan& plan) {
  for (const auto& [id, group] : assignment.groups)
    if (const NodeId former = group.info->desired.front().node; group.leader != former)
      plan.leaders.push_back({id, former, group.leader});
  for (const AssignedQueue& queue : assignment.queues)
    if (queue.group != queue.origin)
      plan.queues.push_back(
          {queue.id, queue.origin, queue.group, assignment.groups.at(queue.group).leader});
}

// The planner evens out the number of groups that the nodes lead, and would undo a plan. So the
// groups with queues are pinned, which leaves it the empty ones. They are pinned in place first,
// because it reacts to every command. If the plan is empty and nothing was pinned, the planner's
// own layout is good, and no group needs a pin.
void add_commands(const Situation& situation, const Assignment& assignment, Plan& plan) {
  const bool pins = !plan.leaders.empty() || !plan.queues.empty() ||
                    std::ranges::any_of(situation.roster.groups, [](const GroupInfo& group) {
                      return group.wish.pins_leader;
                    });
  std::map<NodeId, std::vector<GroupId>> staying, moving;
  SteerGroups release{.steering = Steering::rebalance};
  for (const auto& [id, group] : assignment.groups) {
    const MemberAssignment& former = group.info->desired.front();
    if (!pins || group.load == Load()) {
      if (situation.selected.contains(id)) release.groups.push_back(id);
    } else if (former.voter && std::ranges::count(assignment.available, former.node) != 0) {
      staying[former.node].push_back(id);
    }
    if (group.leader != former.node) moving[group.leader].push_back(id);
  }
  for (auto* by_node : {&staying, &moving})
    for (auto& [node, groups] : *by_node)
      plan.commands.push_back({Steering::lead, std::move(groups), node});
  if (!release.groups.empty()) plan.commands.push_back(std::move(release));
}

}  // namespace

Plan plan_balance(const Situation& situation, Moves moves) {
  Assignment assignment(situation);
  const std::map<NodeId, Load> before = assignment.nodes;
  Plan plan;
  if (moves == Moves::leaders)
    even_out(assignment, 0);
  else
    plan.is_partial = even_out(assignment, max_queue_steps) == 0;
  for (const auto& [node, after] : assignment.nodes)
    plan.nodes.push_back(
        {node, std::ranges::count(assignment.available, node) != 0, before.at(node), after});
  add_steps(assignment, plan);
  add_commands(situation, assignment, plan);
  return plan;
}

}  // namespace warren::catalog::balance
