#include "broker/cluster/membership/catch_up.h"

#include <gtest/gtest.h>

namespace warren::cluster {
namespace {

constexpr NodeId self(3);

catalog::GroupInfo wanted(std::uint32_t group, bool voter = true) {
  return {
      GroupId(group),
      {{NodeId(1), DiskId(1), CatalogIndex(1), true}, {self, DiskId(3), CatalogIndex(1), voter}}};
}

// The group as its leader, node 1, reports it.
inspect::Group led(std::uint32_t group, inspect::GroupMember other) {
  inspect::Group row{.id = GroupId(group), .commit = 10000};
  row.members = {{NodeId(1), "a@h", true, true, 10000}, std::move(other)};
  return row;
}

CatchUp first_look(std::span<const catalog::GroupInfo> infos,
                   std::span<const inspect::Group> groups) {
  Missed missed;
  return look_at_replicas(self, infos, groups, missed);
}

std::string text_of(const catalog::GroupInfo& info, const inspect::Group& group) {
  return first_look(std::vector{info}, std::vector{group}).text();
}

TEST(CatchUp, AReplicaWithItsLogAndItsVoteLacksNothing) {
  EXPECT_EQ(text_of(wanted(1), led(1, {self, "c@h", true, true, 10000})), "");
  EXPECT_EQ(text_of(wanted(1, false), led(1, {self, "c@h", false, true, 10000})), "");
}

TEST(CatchUp, NeedsAllThatItMissedButNotTheLastOfWhatComesMeanwhile) {
  Missed missed;
  std::vector groups{led(1, {self, "c@h", true, true, 9999})};
  const auto look = [&] { return look_at_replicas(self, std::vector{wanted(1)}, groups, missed); };
  EXPECT_NE(look().text(), "");
  groups[0].commit = 10100;
  groups[0].members[1].match = 10090;
  EXPECT_EQ(look().text(), "");
}

TEST(CatchUp, AReplicaThatAbstainsIsNotReadyWhateverItsLeaderSays) {
  Missed missed;
  const std::vector groups{led(1, {self, "c@h", true, true, 10000})};
  const std::vector abstaining{GroupId(1)};
  EXPECT_EQ(
      look_at_replicas(self, std::vector{wanted(1)}, groups, missed, abstaining).text(),
      "0 of 1 replicas are in sync: the replica of group 1 does not vote until it has caught up");
}

TEST(CatchUp, SaysHowFarAReplicaIs) {
  EXPECT_EQ(text_of(wanted(1), led(1, {self, "c@h", false, true, 4000})),
            "0 of 1 replicas are in sync: group 1 has replicated 4000 of 10000 entries");
}

TEST(CatchUp, CountsNoEntriesDuringTheFirstCopy) {
  EXPECT_EQ(text_of(wanted(1), led(1, {self, "c@h", false, true, 0})),
            "0 of 1 replicas are in sync: group 1 has not finished copying its data to this node");
}

TEST(CatchUp, WaitsForTheRoleThatTheCatalogWants) {
  EXPECT_EQ(text_of(wanted(1), led(1, {self, "c@h", false, true, 10000})),
            "0 of 1 replicas are in sync: group 1 has not made this node a voter yet");
  EXPECT_EQ(text_of(wanted(1), led(1, {NodeId(2), "b@h", true, true, 10000})),
            "0 of 1 replicas are in sync: group 1 has not added this node yet");
}

TEST(CatchUp, DoesNotWaitForAMoveFromAHealthyNode) {
  catalog::GroupInfo moving = wanted(1);
  moving.former = {{NodeId(2), DiskId(2), CatalogIndex(1), true}};
  const auto text_with = [&](inspect::GroupMember former, bool has_vote) {
    inspect::Group group = led(1, {self, "c@h", has_vote, true, 4000});
    group.members.push_back(std::move(former));
    return text_of(moving, group);
  };
  EXPECT_EQ(text_with({NodeId(2), "b@h", true, true, 10000}, false), "");
  EXPECT_NE(text_with({NodeId(2), "b@h", true, false, 10000}, false), "") << "it is down";
  EXPECT_NE(text_with({NodeId(2), "b@h", false, true, 10000}, false), "") << "it has no vote";
  EXPECT_NE(text_with({NodeId(2), "b@h", true, true, 10000}, true), "") << "this node votes";
}

TEST(CatchUp, OneThatItsLeaderDoesNotHearIsNotInSync) {
  EXPECT_NE(text_of(wanted(1), led(1, {self, "c@h", true, false, 10000})), "");
}

TEST(CatchUp, GroupsWithoutALeaderAreToldApart) {
  inspect::Group none{.id = GroupId(1)};
  none.members = {{NodeId(1), "a@h", true, false, 0}, {self, "c@h", true, false, 0}};
  const CatchUp found = first_look(std::vector{wanted(1), wanted(2)}, std::vector{none});
  EXPECT_TRUE(found.missing.empty());
  EXPECT_EQ(found.without_leader.size(), 2u);
  EXPECT_EQ(found.text(),
            "0 of 2 replicas are in sync: group 1 has no leader, group 2 has no leader");
}

TEST(CatchUp, OtherNodesGroupsDoNotCount) {
  catalog::GroupInfo elsewhere{GroupId(1), {{NodeId(1), DiskId(1), CatalogIndex(1), true}}};
  EXPECT_EQ(first_look(std::vector{elsewhere}, {}).replicas, 0u);
}

TEST(CatchUp, NamesAFewOfMany) {
  std::vector<catalog::GroupInfo> many;
  for (std::uint32_t group = 1; group <= 8; ++group)
    many.push_back(wanted(group));
  EXPECT_TRUE(first_look(many, {}).text().ends_with(", and 5 more"));
}

}  // namespace
}  // namespace warren::cluster
