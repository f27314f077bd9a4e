// Assignment: which node leads each group and which group holds each queue, while a rebalance is
// being planned. A pure value.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "broker/catalog/balance/balance_plan.h"

namespace warren::catalog::balance {

// The quantity that one pass evens out: &Load::rate or &Load::idle.
using Measure = std::uint64_t Load::*;

struct AssignedQueue {
  QueueId id;
  GroupId origin, group;  // before the plan, and in it
  Load load;
  bool is_movable = true;
};

struct AssignedGroup {
  const GroupInfo* info = nullptr;
  NodeId leader;
  std::vector<NodeId> candidates;  // the nodes that may lead it; empty if its leader must stay
  Load load;
};

struct Assignment {
  // REQUIRES: `situation` outlives it.
  explicit Assignment(const Situation& situation);

  void move_leader(AssignedGroup& group, NodeId to);
  void move_queue(AssignedQueue& queue, GroupId to);
  // The available nodes, with the highest load first.
  std::vector<NodeId> ranking(Measure measure) const;

  const Roster& roster;
  std::map<NodeId, Load> nodes;
  std::vector<NodeId> available;
  std::map<GroupId, AssignedGroup> groups;
  std::vector<AssignedQueue> queues;  // ordered by id
};

// A busy group is placed by its rate alone, so that the two passes do not undo each
// other.
inline std::uint64_t weight_of(const Load& load, Measure measure) {
  return measure == &Load::idle && load.rate != 0 ? 0 : load.*measure;
}

// After a step that relieves a node of `load`, every node that it changed must be at most here. The
// margin keeps fluctuating rates from moving anything back and forth. REQUIRES: load > 0.
constexpr std::uint64_t limit_below(std::uint64_t load) {
  return load - 1 - load / 25;
}

}  // namespace warren::catalog::balance
