#include "broker/cluster/failures/failed_group.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "broker/catalog/roster.h"
#include "raft/configuration.h"

namespace warren::cluster {
namespace {

// Three replicas have failed on their first attempts at entry 9.
struct ThreeFailures {
  ThreeFailures() {
    raft::Configuration members;
    for (std::uint32_t number = 1; number <= 3; ++number) {
      members.voters.push_back({number, number, 1});
      catalog::NodeInfo& node = roster.nodes.emplace_back();
      node.id = NodeId(number);
      node.disk = DiskId(number);
      node.name = "node" + std::to_string(number);
      proto::FailureReport& report = reports.emplace_back();
      report.set_node(number);
      report.set_disk(number);
      report.set_suspended_at(9);
      report.set_applied(8);
      report.set_has_all_confirmed(true);
    }
    reports[0].set_led_term(4);
    reports[0].set_configuration(raft::encode_configuration(members));
  }
  inspect::FailedGroup judge() const { return judge_failure(reports, roster); }

  catalog::Roster roster;
  std::vector<proto::FailureReport> reports;
};

TEST(FailedGroup, TheNewestStateIsSaved) {
  ThreeFailures group;
  group.reports[1].set_applied(20);
  group.reports[1].set_suspended_at(21);
  EXPECT_EQ(group.judge().source, NodeId(2));
  EXPECT_EQ(group.judge().saved_through, EntryIndex(20));
  EXPECT_EQ(group.judge().obstacle, "");
  EXPECT_FALSE(group.judge().may_miss_confirmed);
  group.reports[2].set_has_all_confirmed(false);
  EXPECT_TRUE(group.judge().may_miss_confirmed);
}

TEST(FailedGroup, AMemberThatDoesNotAnswerMustBeRemovedAndMayHaveConfirmedMore) {
  ThreeFailures group;
  group.reports.pop_back();
  EXPECT_TRUE(group.judge().obstacle.starts_with("node3 does not answer"));
  group.roster.nodes[2].leaving = true;
  EXPECT_EQ(group.judge().obstacle, "");
  EXPECT_TRUE(group.judge().may_miss_confirmed);
}

TEST(FailedGroup, ItIsNotGivenUpBesideAWorkingReplicaOrWithoutALeader) {
  ThreeFailures group;
  group.reports[1].set_suspended_at(0);
  EXPECT_TRUE(group.judge().obstacle.contains("node2 works"));
  group.reports[0].set_led_term(0);
  EXPECT_TRUE(group.judge().obstacle.contains("no leader"));
}

}  // namespace
}  // namespace warren::cluster
