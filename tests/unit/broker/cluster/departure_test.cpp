#include "broker/cluster/departure.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

namespace warren::cluster {
namespace {

constexpr NodeId a(1), b(2), c(3);

// With these nodes up and in sync, of so many.
std::vector<inspect::Group> group_of(std::uint32_t voters, std::initializer_list<NodeId> up) {
  inspect::Group group{.id = GroupId(1), .commit = 1000};
  for (std::uint32_t node = 1; node <= voters; ++node) {
    const bool is_up = std::ranges::find(up, NodeId(node)) != up.end();
    group.members.push_back({NodeId(node), "", true, is_up, is_up ? 1000u : 0u});
  }
  return {group};
}

// Who can be reached: none of them leaves but those that are named.
std::map<NodeId, Leaving> up(std::initializer_list<NodeId> nodes,
                             const std::map<NodeId, Leaving>& leaving = {}) {
  std::map<NodeId, Leaving> all = leaving;
  for (NodeId node : nodes)
    all.emplace(node, Leaving::no);
  return all;
}

TEST(Departure, GoesWhenTheOthersAreAMajority) {
  const auto groups = group_of(3, {a, b, c});
  EXPECT_EQ(next_step(a, Leaving::waiting, groups, up({b, c})), Leaving::claiming);
  EXPECT_EQ(next_step(a, Leaving::claiming, groups, up({b, c})), Leaving::gone);
}

TEST(Departure, WaitsForOneThatIsDownOrBehind) {
  EXPECT_EQ(next_step(a, Leaving::waiting, group_of(3, {a, b}), up({b})), Leaving::waiting);
  EXPECT_EQ(next_step(a, Leaving::waiting, group_of(3, {a, b, c}), up({b})), Leaving::waiting)
      << "the leader takes c for active a while longer";
  auto groups = group_of(3, {a, b, c});
  groups[0].members[2].match = 10;
  EXPECT_EQ(next_step(a, Leaving::waiting, groups, up({b, c})), Leaving::waiting);
}

TEST(Departure, WaitsForAnElectionToEnd) {
  const auto groups = group_of(3, {});
  EXPECT_EQ(next_step(a, Leaving::waiting, groups, up({b})), Leaving::waiting);
  EXPECT_EQ(next_step(a, Leaving::waiting, groups, up({b, c})), Leaving::claiming);
}

TEST(Departure, WaitsForNobodyWhereItWouldNotHelp) {
  EXPECT_EQ(next_step(a, Leaving::waiting, group_of(1, {a}), {}), Leaving::claiming);
  EXPECT_EQ(next_step(a, Leaving::waiting, group_of(2, {a, b}), up({b})), Leaving::claiming);
  EXPECT_EQ(next_step(a, Leaving::waiting, group_of(3, {a}), {}), Leaving::claiming)
      << "there is no majority to lose";
}

TEST(Departure, WaitsForNobodyWhenAllStop) {
  EXPECT_EQ(next_step(a, Leaving::waiting, group_of(3, {a, b, c}),
                      {{b, Leaving::waiting}, {c, Leaving::waiting}}),
            Leaving::claiming);
  EXPECT_EQ(next_step(b, Leaving::waiting, group_of(3, {b, c}), {{c, Leaving::waiting}}),
            Leaving::claiming);
}

TEST(Departure, NotAllStopWhileOneCatchesUp) {
  auto groups = group_of(3, {a, b, c});
  groups[0].members[2].match = 10;
  EXPECT_EQ(next_step(a, Leaving::waiting, groups, up({c}, {{b, Leaving::waiting}})),
            Leaving::waiting);
}

TEST(Departure, OfTwoThatStopAtOnceTheLowerGoesFirst) {
  const auto groups = group_of(3, {a, b, c});
  const auto next = [&](NodeId self, Leaving own, NodeId other, Leaving how) {
    return next_step(self, own, groups, up({a, b, c}, {{other, how}}));
  };
  EXPECT_EQ(next(a, Leaving::claiming, b, Leaving::claiming), Leaving::claiming) << "asks again";
  EXPECT_EQ(next(b, Leaving::claiming, a, Leaving::claiming), Leaving::waiting);
  EXPECT_EQ(next(a, Leaving::claiming, b, Leaving::waiting), Leaving::gone);
  EXPECT_EQ(next(b, Leaving::waiting, a, Leaving::gone), Leaving::waiting);
  EXPECT_EQ(next(a, Leaving::claiming, b, Leaving::gone), Leaving::waiting)
      << "it went before it could see the claim";
}

TEST(Departure, GroupsOfOthersDoNotHoldANodeBack) {
  auto groups = group_of(3, {a, b});
  for (auto& member : groups[0].members)
    member.node = NodeId(member.node.value + 10);
  EXPECT_EQ(next_step(a, Leaving::waiting, groups, up({b, c})), Leaving::claiming);
}

TEST(Departure, FiveSpareTwo) {
  const NodeId d(4), e(5);
  const auto groups = group_of(5, {a, b, c, d, e});
  EXPECT_EQ(next_step(b, Leaving::claiming, groups, up({c, d, e}, {{a, Leaving::gone}})),
            Leaving::gone);
  EXPECT_EQ(
      next_step(c, Leaving::waiting, groups, up({d, e}, {{a, Leaving::gone}, {b, Leaving::gone}})),
      Leaving::waiting);
}

}  // namespace
}  // namespace warren::cluster
