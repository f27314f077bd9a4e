#include "broker/cluster/placement/planner.h"

#include <fmt/format.h>
#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <string_view>
#include <vector>

#include "raft/random.h"
#include "tests/unit/broker/catalog/fixture.h"

namespace warren::cluster {
namespace {

using namespace catalog;

Found one_node() {
  Found found = three_nodes();
  found.nodes.resize(1);
  return found;
}

class Planning : public CatalogTest {
 protected:
  Planning() : CatalogTest(one_node()) {
    ok(RaiseLevel{layout_level});
    start(1);
    ok(DescribeNode{NodeId(1), {"a"}});
  }

  Roster roster() const { return catalog_.snapshot()->roster(); }
  void join(const std::string& zone = "", const std::string& host = "") {
    const std::uint32_t number = roster().last_node.value + 1;
    const NodeId node = ok(RegisterNode{fmt::format("n{}", number), {}, DiskId(100 + number)}).node;
    ok(DescribeNode{node, {zone, host}});
  }
  void grow_to(std::size_t nodes) {
    while (roster().nodes.size() < nodes)
      join();
    rest();
  }
  void stop(NodeId node) { ok(NodeDead{node, roster().node(node)->incarnation}); }
  // Returns the number of steps.
  int plan() {
    int steps = 0;
    for (auto step = plan_next(roster()); step && steps < 1000; step = plan_next(roster()), ++steps)
      ok(*step);
    EXPECT_LT(steps, 1000);
    return steps;
  }
  // Groups follow each step immediately, and nodes stop as soon as they may.
  void rest() {
    for (int round = 0; round < 500; ++round) {
      for (const GroupInfo& group : roster().groups)
        ok(SettleGroup{group.id, group.changed});
      for (const NodeInfo& node : roster().nodes)
        if (roster().may_stop(node.id)) stop(node.id);
      if (plan() == 0) return;
    }
    FAIL() << "the planner never rests";
  }
  std::ptrdiff_t voters(std::size_t group) const {
    return std::ranges::count_if(roster().groups[group].desired, &MemberAssignment::voter);
  }
};

TEST_F(Planning, VotersAreOddButForTwo) {
  std::vector<std::ptrdiff_t> of_catalog, of_queues;
  for (std::size_t nodes = 1; nodes <= 7; ++nodes) {
    grow_to(nodes);
    of_catalog.push_back(voters(0));
    of_queues.push_back(voters(1));
  }
  EXPECT_EQ(of_catalog, (std::vector<std::ptrdiff_t>{1, 2, 3, 3, 5, 5, 5}));
  EXPECT_EQ(of_queues, (std::vector<std::ptrdiff_t>{1, 2, 3, 3, 3, 3, 3}));
}

TEST_F(Planning, NewNodesGetGroupsReplicasAndLeaders) {
  grow_to(3);
  grow_to(5);
  ASSERT_EQ(roster().groups.size(), 13u);
  std::map<NodeId, int> leads;
  for (const GroupInfo& group : roster().groups)
    if (group.id != catalog_group_id) ++leads[group.desired.front().node];
  for (const NodeInfo& node : roster().nodes) {
    EXPECT_NEAR(roster().replicas_on(node.id), 7.2, 1);
    EXPECT_NEAR(leads[node.id], 2.4, 1);
  }
}

TEST_F(Planning, ADownNodeKeepsItsPlace) {
  grow_to(6);
  stop(NodeId(2));
  EXPECT_EQ(plan(), 0);
}

TEST_F(Planning, ANodeIsForgottenOnlyWhenNoGroupNamesIt) {
  grow_to(4);
  stop(NodeId(1));
  ok(SetLeaving{{NodeId(1)}});
  plan();
  EXPECT_FALSE(roster().may_stop(NodeId(1)));
  refused(ForgetNode{NodeId(1)}, ReplyCode::precondition_failed,
          "n1 still has replicas: wait until they have moved to other nodes");
  rest();
  EXPECT_EQ(roster().node(NodeId(1)), nullptr);
  EXPECT_EQ(voters(0), 3);
  EXPECT_EQ(ok(RegisterNode{"n1", NodeId(), DiskId(7)}).node, NodeId(5)) << "never the same number";
}

TEST_F(Planning, ALeaveWaitsForTheNodeThatMustTakeItsReplicasAndItsVote) {
  grow_to(4);
  stop(NodeId(4));
  ok(SetLeaving{{NodeId(1)}});
  rest();
  for (const GroupInfo& group : roster().groups)
    EXPECT_EQ(voters(group.id.value), 3);
  start(4);
  rest();
  EXPECT_EQ(roster().nodes.size(), 3u);
}

TEST_F(Planning, TheLastRunningNodeStays) {
  grow_to(2);
  stop(NodeId(2));
  refused(SetLeaving{{NodeId(1)}}, ReplyCode::precondition_failed,
          "at least one running node must stay in the cluster to hold the queues");
}

TEST_F(Planning, ACancelledLeaveKeepsTheReplicas) {
  grow_to(3);
  const MemberAssignment before = *roster().groups[1].desired_on(NodeId(3));
  ok(SetLeaving{{NodeId(3)}});
  plan();
  ok(SetLeaving{{NodeId(3)}, false});
  plan();
  EXPECT_EQ(*roster().groups[1].desired_on(NodeId(3)), before);
}

TEST_F(Planning, CommandsForAnOlderLayoutAreIgnored) {
  join();
  const Command stale = plan_next(roster()).value_or(Command());
  const GroupInfo before = roster().groups[0];
  join();
  refused(stale, ReplyCode::precondition_failed,
          "the placement of replicas changed while this move was planned: try again");
  ok(SettleGroup{before.id, before.changed});
  EXPECT_FALSE(roster().groups[0].settled);
}

TEST_F(Planning, OperatorsHaveTheLastWord) {
  grow_to(5);
  for (NodeId node(1); node.value <= 5; ++node)
    ok(SteerGroups{Steering::add_member, {GroupId(1)}, node});
  rest();
  EXPECT_EQ(voters(1), 5);
  ok(SteerGroups{Steering::delete_member, {GroupId(1)}, NodeId(2)});
  ok(SteerGroups{Steering::lead, {GroupId(1)}, NodeId(5)});
  rest();
  EXPECT_FALSE(roster().groups[1].names(NodeId(2)));
  EXPECT_EQ(roster().groups[1].desired.size(), 4u);
  EXPECT_EQ(roster().groups[1].desired.front().node, NodeId(5));
  EXPECT_EQ(voters(1), 3);
}

TEST_F(Planning, ReplicasAreOnDifferentHosts) {
  ok(DescribeNode{NodeId(1), {"", "x"}});
  for (const char* host : {"x", "x", "y", "z"}) {
    join("", host);
    rest();
  }
  EXPECT_EQ(roster().replicas_on(NodeId(4)), 12);
  EXPECT_EQ(roster().replicas_on(NodeId(5)), 12);
}

TEST_F(Planning, VotersAreInDifferentZonesWhateverComesAndGoes) {
  raft::Random random(1);
  for (int change = 0; change < 150; ++change) {
    const std::vector<NodeInfo> nodes = roster().nodes;
    if (random.between(1, 12) >= nodes.size())
      join(std::string(1, "aabcd"[random.between(0, 4)]), std::to_string(random.between(1, 5)));
    else
      ok(SetLeaving{{nodes[random.between(0, nodes.size() - 1)].id}});
    plan();
    auto restored = Catalog::restore(catalog_.snapshot_octets());
    ASSERT_TRUE(restored);
    catalog_ = *std::move(restored);
    rest();
    const Roster now = roster();
    const auto zone_of = [&now](NodeId node) {
      return now.node(node)->description.value_or(Description()).zone;
    };
    std::set<std::string> all;
    for (const NodeInfo& node : now.nodes)
      all.insert(zone_of(node.id));
    for (const GroupInfo& group : now.groups) {
      std::set<std::string> zones;
      for (const auto& member : group.desired)
        if (member.voter) zones.insert(zone_of(member.node));
      ASSERT_EQ(std::ssize(zones), std::min(std::ssize(all), voters(group.id.value))) << change;
    }
  }
}

TEST_F(Planning, AfterARecoveryNoIdComesAgainAndLostNodesAreForgotten) {
  grow_to(3);
  Recover order{78, {77}, {NodeId(2)}};
  for (const GroupId id : {GroupId(0), GroupId(1)})
    order.groups.push_back({id, {*roster().groups[id.value].desired_on(NodeId(2))}, 9});
  ok(order);
  last_ = catalog_.index();
  EXPECT_GT(start(2).value, std::uint64_t{1} << 32);
  rest();
  EXPECT_EQ(roster().nodes.size(), 1u);
  EXPECT_EQ(roster().groups[1].desired, order.groups[1].voters);
  EXPECT_EQ(roster().groups[2].founding_members(), roster().groups[2].desired) << "begins empty";
}

class Spreading : public Planning {
 protected:
  Spreading() { ok(RaiseLevel{spread_level}); }

  void grow(std::size_t nodes, std::uint32_t reactors) {
    while (roster().nodes.size() < nodes)
      join();
    for (const NodeInfo& node : roster().nodes)
      if (node.reactors() == 0) ok(DescribeNode{node.id, {.reactors = reactors}});
    rest();
  }
  std::size_t leading_reactors() const {
    const Roster now = roster();
    std::set<std::pair<NodeId, std::uint32_t>> reactors;
    for (const GroupInfo& group : now.groups)
      if (const NodeId leader = group.desired.front().node; group.id != catalog_group_id)
        reactors.emplace(leader, now.node(leader)->reactor_of(group.id));
    return reactors.size();
  }
  // Gives that size to each group on node 1, and a large disk to each node.
  void fill_first_node(std::uint64_t mib) {
    RecordSizes sizes;
    for (const GroupInfo& group : roster().groups)
      if (group.desired_on(NodeId(1))) sizes.groups.push_back({group.id, mib});
    for (const NodeInfo& node : roster().nodes)
      sizes.nodes.push_back({node.id, 1'000'000});
    ok(sizes);
  }
  std::uint64_t mib_on(std::uint32_t node) const {
    std::uint64_t sum = 0;
    for (const GroupInfo& group : roster().groups)
      if (group.desired_on(NodeId(node))) sum += group.size_mib;
    return sum;
  }
};

class SpreadingReactors : public Spreading, public testing::WithParamInterface<std::uint32_t> {};
INSTANTIATE_TEST_SUITE_P(Counts, SpreadingReactors, testing::Values(1u, 2u, 3u, 4u, 8u));

TEST_P(SpreadingReactors, EveryReactorLeadsAGroupAsTheClusterGrows) {
  for (const std::size_t nodes : {1u, 3u, 4u, 5u, 8u}) {
    grow(nodes, GetParam());
    EXPECT_EQ(leading_reactors(), nodes * GetParam());
    EXPECT_LE(roster().groups.size() - 1,
              std::max<std::size_t>({8, 2 * nodes + 2, nodes * GetParam()}));
    std::set<std::ptrdiff_t> replicas;
    for (const NodeInfo& node : roster().nodes)
      replicas.insert(roster().replicas_on(node.id));
    EXPECT_LE(*replicas.rbegin() - *replicas.begin(), 1) << nodes;
  }
}

TEST_F(Spreading, NodesMayHaveDifferentNumbersOfReactors) {
  grow(2, 2);
  grow(3, 8);
  grow(4, 3);
  EXPECT_EQ(leading_reactors(), 15u);
}

TEST_F(Spreading, SeparatingZonesLeavesTheLeadersInPlaceAndAddsNoFurtherGroup) {
  grow(3, 2);
  join();
  for (NodeId node(1); node.value <= 4; ++node)
    ok(DescribeNode{node, {.zone = std::string(1, "aabc"[node.value - 1]), .reactors = 2}});
  rest();
  EXPECT_EQ(roster().groups.size() - 1, 10u);
  EXPECT_EQ(roster().replicas_on(NodeId(1)), 5);
}

TEST_F(Spreading, ANodeWithLargeReplicasHandsSomeOver) {
  grow(6, 1);
  fill_first_node(10'000);
  const std::uint64_t before = mib_on(1);
  rest();
  for (std::uint32_t node = 1; node <= 6; ++node) {
    EXPECT_LE(mib_on(node), before * 3 / 4) << node;
    EXPECT_NEAR(roster().replicas_on(NodeId(node)), 7, 3) << node;
  }
}

TEST_F(Spreading, AFullNodeHandsReplicasOverAndGetsNoneBack) {
  grow(5, 1);
  fill_first_node(1000);
  ok(RecordSizes{{}, {{NodeId(1), 1500}}});
  rest();
  EXPECT_EQ(mib_on(1), 1000u);
  ok(RecordSizes{{}, {{NodeId(1), 2500}}});
  EXPECT_EQ(plan(), 0);
}

TEST_F(Spreading, ANewNodeGetsDataOnlyOnceItIsKnownToHaveRoom) {
  grow(3, 1);
  fill_first_node(10'000);
  grow(4, 1);
  EXPECT_EQ(mib_on(4), 0u);
  ok(RecordSizes{{}, {{NodeId(4), 35'000}}});
  rest();
  EXPECT_EQ(mib_on(4), 20'000u);
}

TEST_F(Spreading, PlanningEndsForAnySizesAndCapacities) {
  grow(6, 2);
  std::uint64_t draws = 0;
  const auto draw = [&](std::uint64_t below) { return routing::hash_mix(++draws, 0) % below; };
  for (int round = 0; round < 50; ++round) {
    RecordSizes sizes;
    for (const GroupInfo& group : roster().groups)
      sizes.groups.push_back({group.id, draw(2) == 0 ? 0 : draw(20'000)});
    for (const NodeInfo& node : roster().nodes)
      sizes.nodes.push_back({node.id, draw(150'000)});
    ok(sizes);
    rest();
  }
  EXPECT_LE(roster().groups.size() - 1, 24u);
}

// Plays the groups' part: moves take random times, and every start of one is checked.
class Moving : public Spreading {
 protected:
  struct Move {
    GroupId group;
    NodeId sender, from, to;
    std::uint64_t ends = 0;
  };
  static constexpr std::uint64_t mean_duration = 100;

  // Nodes join in the zones of these letters. A space means no zone.
  void add_nodes(std::string_view zones) {
    for (const char zone : zones) {
      join();
      const NodeId node = roster().last_node;
      ok(DescribeNode{node, {.zone = zone == ' ' ? "" : std::string(1, zone), .reactors = 1}});
    }
  }
  void begin_with(std::string_view zones) {
    ok(DescribeNode{NodeId(1), {.zone = zones[0] == ' ' ? "" : "a", .reactors = 1}});
    add_nodes(zones.substr(1));
    rest();
  }
  void record_capacities() {
    RecordSizes sizes;
    for (const NodeInfo& node : roster().nodes)
      if (!node.capacity_mib) sizes.nodes.push_back({node.id, max_recorded_mib});
    ok(sizes);
  }
  void record_sizes(std::uint64_t least_mib, std::uint64_t most_mib) {
    RecordSizes sizes;
    for (const GroupInfo& group : roster().groups)
      sizes.groups.push_back({group.id, random_.between(least_mib, most_mib)});
    ok(sizes);
    record_capacities();
  }

  // Commits the planner's steps until it waits. Steps that copy nothing settle at once.
  void start_moves() {
    for (int steps = 0; steps < 1000; ++steps) {
      for (const GroupInfo& group : roster().groups)
        if (!group.settled && std::ranges::count(running_, group.id, &Move::group) == 0)
          ok(SettleGroup{group.id, group.changed});
      const Roster before = roster();
      const auto step = plan_next(before);
      if (!step) return;
      ok(*step);
      const auto* placed = std::get_if<PlaceGroup>(&*step);
      if (placed != nullptr && placed->group.value < before.groups.size())
        check_step(before.groups[placed->group.value], roster().groups[placed->group.value]);
    }
    FAIL() << "the planner never waits";
  }
  void check_step(const GroupInfo& before, const GroupInfo& after) {
    EXPECT_EQ(std::ranges::count(running_, after.id, &Move::group), 0) << "it is still moving";
    if (after.former.empty()) return;
    ASSERT_EQ(after.former.size(), 1u);
    ASSERT_EQ(after.desired.size(), before.desired.size());
    Move move{after.id, before.desired.front().node, after.former.front().node};
    for (const MemberAssignment& member : after.desired)
      if (!before.names(member.node)) move.to = member.node;
    ASSERT_TRUE(move.to);
    move.ends = now_ + random_.between(mean_duration / 2, mean_duration * 3 / 2);
    for (const Move& other : running_) {
      EXPECT_NE(other.to, move.to);
      EXPECT_TRUE(other.sender != move.sender || is_stuck(other));
    }
    running_.push_back(move);
    started_.push_back(move);
  }
  bool is_stuck(const Move& move) const { return roster().node(move.to)->away(); }

  // Returns false if no move can finish. The catalog is restored from its snapshot each time, like
  // that of a new leader.
  bool finish_one() {
    const auto next = std::ranges::min_element(
        running_, {}, [this](const Move& move) { return std::pair(is_stuck(move), move.ends); });
    if (next == running_.end() || is_stuck(*next)) return false;
    now_ = std::max(now_, next->ends);
    running_.erase(next);
    catalog_ = Catalog::restore(catalog_.snapshot_octets()).value();
    start_moves();
    return true;
  }
  void finish_all() {
    start_moves();
    while (finish_one())
      ASSERT_LT(started_.size(), 1000u) << "the moves never end";
  }

  // With groups of one size, a node that both gains and loses replicas has made a needless copy.
  void expect_no_detours() const {
    for (const Move& move : started_)
      EXPECT_EQ(std::ranges::count(started_, move.to, &Move::from), 0) << move.to.value;
  }
  std::ptrdiff_t imbalance() const {
    const Roster now = roster();
    std::set<std::ptrdiff_t> counts;
    for (const NodeInfo& node : now.nodes)
      counts.insert(now.replicas_on(node.id));
    return *counts.rbegin() - *counts.begin();
  }

  raft::Random random_{1};
  std::vector<Move> running_, started_;
  std::uint64_t now_ = 0;
};

class MovingSeeds : public Moving, public testing::WithParamInterface<std::uint64_t> {
 protected:
  MovingSeeds() { random_ = raft::Random(GetParam()); }

  // Gives nine nodes 72 groups of one size, in three zones for odd seeds, and adds three nodes.
  void grow_from_nine_to_twelve() {
    const std::string zones = GetParam() % 2 == 0 ? "   " : "abc";
    begin_with(zones + zones + zones);
    for (GroupId id = roster().groups.back().id.next(); id.value <= 72; ++id) {
      const auto seat = [&](std::uint32_t i) { return Seat{NodeId(1 + (id.value + i) % 9)}; };
      ok(PlaceGroup{id, {seat(0), seat(1), seat(2)}, roster().layout.changed});
    }
    rest();
    add_nodes(zones);
    start_moves();
  }
};
INSTANTIATE_TEST_SUITE_P(Seeds, MovingSeeds, testing::Range<std::uint64_t>(0, 8));

TEST_P(MovingSeeds, AllNewNodesReceiveAtOnce) {
  grow_from_nine_to_twelve();
  EXPECT_EQ(running_.size(), 3u);
  finish_all();
  EXPECT_LE(imbalance(), 1);
  expect_no_detours();
  EXPECT_LT(now_, started_.size() * mean_duration * 45 / 100);
}

TEST_P(MovingSeeds, AMoveToADeadNodeStopsNoOtherAndItsShareWaitsForIt) {
  grow_from_nine_to_twelve();
  ASSERT_FALSE(running_.empty());
  const Move stuck = running_.front();
  const MemberAssignment learner = *roster().groups[stuck.group.value].desired_on(stuck.to);
  stop(stuck.to);
  finish_all();
  ASSERT_EQ(running_.size(), 1u);
  for (NodeId node(10); node.value <= 12; ++node)
    EXPECT_TRUE(node == stuck.to || roster().replicas_on(node) >= 18) << node.value;

  start(stuck.to.value);
  start_moves();
  EXPECT_EQ(*roster().groups[stuck.group.value].desired_on(stuck.to), learner);
  finish_all();
  EXPECT_LE(imbalance(), 1);
  expect_no_detours();
}

TEST_P(MovingSeeds, MovesEndAndSeparateZonesWhateverHappensMeanwhile) {
  begin_with("aab");
  for (int change = 0; change < 6; ++change) {
    add_nodes(std::string(random_.between(1, 2), "abcd"[random_.between(0, 3)]));
    running_.empty() ? record_sizes(0, 20'000) : record_capacities();
    start_moves();
    const NodeId down(static_cast<std::uint32_t>(random_.between(1, roster().nodes.size())));
    stop(down);
    for (auto count = random_.between(0, 6); count > 0; --count)
      finish_one();
    start(down.value);
  }
  record_capacities();
  finish_all();
  const Roster now = roster();
  std::set<std::string> all;
  for (const NodeInfo& node : now.nodes)
    all.insert(node.description->zone);
  for (const GroupInfo& group : now.groups | std::views::drop(1)) {
    std::set<std::string> zones;
    for (const MemberAssignment& member : group.desired)
      zones.insert(now.node(member.node)->description->zone);
    EXPECT_EQ(zones.size(), std::min<std::size_t>(all.size(), 3));
  }
}

TEST_F(Moving, AFullNodeHandsReplicasToSeveralNodesAtOnce) {
  begin_with("         ");
  record_sizes(1000, 1000);
  rest();
  ok(RecordSizes{{}, {{NodeId(1), 500}}});
  start_moves();
  EXPECT_GE(std::ranges::count(running_, NodeId(1), &Move::from), 3);
  finish_all();
  EXPECT_EQ(mib_on(1), 0u);
}

TEST_F(Moving, ALeavingNodeHandsAllReplicasOverAtOnce) {
  begin_with("      ");
  ok(SetLeaving{{NodeId(1)}});
  plan();
  EXPECT_TRUE(std::ranges::none_of(roster().groups, [](const GroupInfo& group) {
    return group.id != catalog_group_id && group.desired_on(NodeId(1)) != nullptr;
  }));
}

TEST_F(Moving, ANodeThatJoinsDuringAMoveDoesNotWaitForIt) {
  begin_with("   ");
  record_sizes(10'000, 10'000);
  add_nodes(" ");
  record_capacities();
  start_moves();
  ASSERT_EQ(running_.size(), 1u);
  const std::size_t groups = roster().groups.size();
  add_nodes(" ");
  record_capacities();
  start_moves();
  EXPECT_EQ(roster().groups.size(), groups + 2);
  EXPECT_EQ(running_.size(), 2u);
}

TEST_F(Moving, ARestartedReceiverWithoutACapacityStopsNoOtherMove) {
  begin_with("   ");
  record_sizes(10'000, 10'000);
  add_nodes("  ");
  record_capacities();
  start_moves();
  ASSERT_EQ(running_.size(), 2u);
  start(running_.front().to.value);
  running_.pop_back();
  start_moves();
  EXPECT_EQ(running_.size(), 2u);
}

TEST_F(Planning, SizesNeedLevelThree) {
  refused(RecordSizes{{{GroupId(1), 500}}}, ReplyCode::precondition_failed,
          "the sizes of groups need feature level 3");
}

}  // namespace
}  // namespace warren::cluster
