#include "broker/catalog/balance/balance_plan.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

namespace warren::catalog::balance {
namespace {

constexpr std::uint64_t busy = 6000;

class Balancing : public ::testing::Test {
 protected:
  void reset(std::uint32_t nodes) {
    situation_ = {};
    situation_.roster.groups.push_back({catalog_group_id});
    for (NodeId id(1); id.value <= nodes; ++id) {
      situation_.roster.nodes.push_back({.id = id, .incarnation = Incarnation(1)});
      situation_.running.insert(id);
    }
  }
  // The first member leads.
  GroupId add_group(const std::vector<std::uint32_t>& members) {
    GroupInfo group{.id = situation_.roster.groups.back().id.next(), .settled = true};
    for (const std::uint32_t node : members)
      group.desired.push_back({NodeId(node)});
    situation_.selected.insert(group.id);
    return situation_.roster.groups.emplace_back(group).id;
  }
  void add_queues(GroupId group, std::size_t count, std::uint64_t rate) {
    for (; count > 0; --count)
      situation_.queues.push_back({QueueId(situation_.queues.size() + 1), group, rate});
  }
  // Three groups with a leader on each of three nodes. All queues are in the first.
  void crowd_one_group(std::size_t count, std::uint64_t rate) {
    reset(3);
    add_queues(add_group({1, 2, 3}), count, rate);
    add_group({2, 3, 1});
    add_group({3, 1, 2});
  }
  void make_random(std::uint64_t seed);

  QueueLoad& queue(QueueId id) { return situation_.queues.at(id.value - 1); }
  GroupInfo& group(GroupId id) { return situation_.roster.groups.at(id.value); }
  Plan plan(Moves moves = Moves::leaders) const { return plan_balance(situation_, moves); }
  void carry_out(const Plan& plan) {
    for (const LeaderStep& step : plan.leaders) {
      auto& members = group(step.group).desired;
      std::swap(members.front(), *std::ranges::find(members, step.to, &MemberAssignment::node));
    }
    for (const QueueStep& step : plan.queues)
      queue(step.queue).group = step.to;
  }
  static std::vector<std::uint64_t> after(const Plan& plan, std::uint64_t Load::* measure) {
    std::vector<std::uint64_t> loads;
    for (const NodeLoad& node : plan.nodes)
      loads.push_back(node.after.*measure);
    std::ranges::sort(loads);
    return loads;
  }
  void expect_allowed(const Plan& plan);

  using Loads = std::vector<std::uint64_t>;
  Situation situation_;
};

void Balancing::make_random(std::uint64_t seed) {
  std::mt19937_64 random(seed);
  const auto nodes = static_cast<std::uint32_t>(3 + random() % 5);
  reset(nodes);
  for (std::uint32_t i = 0, groups = nodes + random() % 12; i < groups; ++i) {
    const auto step = static_cast<std::uint32_t>(1 + random() % (nodes - 2));
    const GroupId id =
        add_group({1 + i % nodes, 1 + (i + step) % nodes, 1 + (i + step + 1) % nodes});
    group(id).settled = random() % 10 != 0;
    group(id).desired.back().voter = random() % 10 != 0;
    if (random() % 10 == 0) situation_.selected.erase(id);
    for (std::uint64_t left = random() % 2 * (random() % 16); left > 0; --left) {
      add_queues(id, 1, random() % 2 * (random() % busy));
      situation_.queues.back().is_movable = random() % 10 != 0;
    }
  }
  if (random() % 4 == 0) situation_.running.erase(NodeId(1));
}

void Balancing::expect_allowed(const Plan& plan) {
  const auto runs = [this](NodeId node) { return situation_.running.contains(node); };
  for (const LeaderStep& step : plan.leaders) {
    const MemberAssignment* member = group(step.group).desired_on(step.to);
    EXPECT_TRUE(member != nullptr && member->voter && runs(step.from) && runs(step.to));
    EXPECT_TRUE(group(step.group).settled && situation_.selected.contains(step.group));
  }
  for (const QueueStep& step : plan.queues)
    EXPECT_TRUE(queue(step.queue).is_movable && group(step.to).settled && runs(step.leader));
}

TEST_F(Balancing, LeadersFollowTheRatesAndNotTheCounts) {
  reset(3);
  for (int i = 0; i < 3; ++i)
    add_queues(add_group({1, 2, 3}), 2, busy);
  add_queues(add_group({2, 3, 1}), 500, 0);
  const Plan made = plan(Moves::leaders);
  EXPECT_EQ(after(made, &Load::busy), (Loads{2, 2, 2}));
  EXPECT_EQ(made.leaders.size(), 2u);
}

TEST_F(Balancing, IdleQueuesCountByNumber) {
  reset(3);
  for (const std::size_t count : {20, 10, 10, 20})
    add_queues(add_group({1, 2, 3}), count, busy_rate - 1);
  EXPECT_EQ(after(plan(), &Load::idle), (Loads{20, 20, 20}));
}

TEST_F(Balancing, ANodeWithoutAReplicaIsReachedThroughAnother) {
  reset(3);
  add_queues(add_group({1, 2}), 5, busy);
  add_queues(add_group({1, 2}), 5, busy);
  add_queues(add_group({2, 3}), 5, busy);
  EXPECT_EQ(after(plan(), &Load::busy), (Loads{5, 5, 5}));
}

TEST_F(Balancing, QueuesMoveOnlyOnRequest) {
  crowd_one_group(60, busy);
  EXPECT_EQ(after(plan(), &Load::busy), (Loads{0, 0, 60}));
  EXPECT_EQ(plan(Moves::leaders_and_queues).queues.size(), 39u);
  EXPECT_LE(after(plan(Moves::leaders_and_queues), &Load::busy).back(), 21u);
}

TEST_F(Balancing, NoQueueMovesIfLeadersAreEnough) {
  crowd_one_group(20, busy);
  add_queues(add_group({1, 2, 3}), 22, busy);
  add_queues(add_group({1, 2, 3}), 19, busy);
  const Plan made = plan(Moves::leaders_and_queues);
  EXPECT_EQ(after(made, &Load::busy), (Loads{19, 20, 22}));
  EXPECT_TRUE(made.queues.empty());
}

TEST_F(Balancing, OneDominantQueueDoesNotHideTheOtherNodes) {
  crowd_one_group(1, 1000 * busy);
  add_queues(GroupId(2), 20, busy);
  EXPECT_EQ(after(plan(Moves::leaders_and_queues), &Load::busy), (Loads{1, 10, 10}));
}

TEST_F(Balancing, APlanWithTooManyQueuesIsPartial) {
  crowd_one_group(3 * max_queue_steps, 0);
  const Plan made = plan(Moves::leaders_and_queues);
  EXPECT_EQ(made.queues.size(), max_queue_steps);
  EXPECT_TRUE(made.is_partial);
}

TEST_F(Balancing, ADrainedNodeKeepsItsGroupsAndGetsNoOthers) {
  crowd_one_group(30, busy);
  add_queues(GroupId(3), 2, busy);
  situation_.roster.nodes[2].description = Description{.drained = true};
  const Plan made = plan(Moves::leaders_and_queues);
  EXPECT_EQ(made.nodes[2].after, made.nodes[2].before);
  EXPECT_EQ(after(made, &Load::busy), (Loads{2, 15, 15}));
}

TEST_F(Balancing, AnEvenClusterIsLeftToThePlanner) {
  crowd_one_group(1, busy);
  const Plan made = plan();
  ASSERT_EQ(made.commands.size(), 1u);
  EXPECT_EQ(made.commands[0].steering, Steering::rebalance);
  EXPECT_EQ(made.commands[0].groups.size(), 3u);
}

TEST_F(Balancing, RandomPlansAreAllowedAndLeaveNothingToDo) {
  std::size_t leaders = 0, queues = 0;
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    SCOPED_TRACE(seed);
    make_random(seed);
    const Moves moves = seed % 2 == 0 ? Moves::leaders : Moves::leaders_and_queues;
    const Plan made = plan(moves);
    expect_allowed(made);
    EXPECT_LE(after(made, &Load::rate).back(),
              std::ranges::max(made.nodes, {}, [](const auto& one) {
                return one.before.rate;
              }).before.rate);
    leaders += made.leaders.size();
    queues += made.queues.size();
    carry_out(made);
    const Plan next = plan(moves);
    EXPECT_EQ(next.leaders.size() + next.queues.size(), 0u);
    for (std::size_t i = 0; i < made.nodes.size(); ++i)
      EXPECT_EQ(next.nodes[i].before, made.nodes[i].after);
  }
  EXPECT_GT(std::min(leaders, queues), 300u);
}

TEST_F(Balancing, SmallFluctuationsMoveNothing) {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    SCOPED_TRACE(seed);
    crowd_one_group(60, busy);
    for (const std::uint32_t node : {1, 2, 3})
      add_group({node, node % 3 + 1});
    carry_out(plan(Moves::leaders_and_queues));
    std::mt19937_64 random(seed);
    for (QueueLoad& one : situation_.queues)
      one.rate = busy * (98 + random() % 5) / 100;
    const Plan next = plan(Moves::leaders_and_queues);
    EXPECT_EQ(next.leaders.size() + next.queues.size(), 0u);
  }
}

}  // namespace
}  // namespace warren::catalog::balance
