// Plans a rebalance: which leaders and queues move, so that the nodes lead equal loads. It does not
// measure the load or carry out the plan. Pure: any thread. Decision 0041.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <vector>

#include "broker/catalog/commands/layout_commands.h"
#include "broker/catalog/roster.h"

namespace warren::catalog::balance {

// A queue with a lower rate is idle, and counts only by number.
constexpr std::uint64_t busy_rate = 60;
// Bounds the data that one request sets in motion.
constexpr std::size_t max_queue_steps = 256;

struct QueueLoad {
  QueueId id;
  GroupId group;           // its target, if it is moving
  std::uint64_t rate = 0;  // messages published and delivered per minute
  bool is_movable = true;
};

struct Situation {
  Roster roster;
  std::set<NodeId> running;    // the nodes that answer
  std::set<GroupId> selected;  // the groups whose leaders may move
  std::vector<QueueLoad> queues;
};

struct Load {
  std::uint64_t rate = 0;  // of the busy queues
  std::uint64_t busy = 0, idle = 0;

  Load& operator+=(const Load& other);
  Load& operator-=(const Load& other);
  bool operator==(const Load&) const = default;
};

struct NodeLoad {
  NodeId node;
  bool is_available = false;  // if not, it keeps its groups and gets no others
  Load before, after;
};
struct LeaderStep {
  GroupId group;
  NodeId from, to;
};
struct QueueStep {
  QueueId queue;
  GroupId from, to;
  NodeId leader;  // of `to`, afterwards
};

struct Plan {
  std::vector<NodeLoad> nodes;
  std::vector<LeaderStep> leaders;
  std::vector<QueueStep> queues;
  // In order, they move the leaders and keep the planner from moving them back.
  std::vector<SteerGroups> commands;
  bool is_partial = false;  // it has reached `max_queue_steps`
};

enum class Moves : bool { leaders, leaders_and_queues };

// A group counts for its preferred leader. Once a plan is carried out, the same rates give an empty
// plan, unless it was partial.
Plan plan_balance(const Situation& situation, Moves moves);

}  // namespace warren::catalog::balance
