#include "broker/cluster/placement/quorum_report.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace warren::cluster {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

class QuorumReport : public testing::Test {
 protected:
  QuorumReport() {
    roster.groups.push_back({GroupId(1), {}});
    for (std::uint32_t n = 1; n <= 3; ++n) {
      catalog::NodeInfo& node = roster.nodes.emplace_back();
      node.id = NodeId(n);
      node.name = "warren@host" + std::to_string(n);
    }
  }
  ReplicaReport& answers(std::uint32_t node) {
    inventory.nodes.emplace_back(node);
    ReplicaReport& report = inventory.groups[GroupId(1)].emplace_back();
    report.member = {node, node, 1};
    report.status.configuration.voters = {{1, 1, 1}, {2, 2, 1}, {3, 3, 1}};
    return report;
  }

  catalog::Roster roster;
  ReplicaInventory inventory;
};

TEST_F(QuorumReport, SaysNothingWhileAQuorumAnswers) {
  answers(1);
  answers(2);
  EXPECT_EQ(explain_missing_quorum(inventory, roster), "");
}

TEST_F(QuorumReport, NamesTheNodesToStart) {
  answers(1);
  EXPECT_THAT(explain_missing_quorum(inventory, roster),
              AllOf(HasSubstr("Start warren@host2, warren@host3 with"), HasSubstr("force_recovery"),
                    Not(HasSubstr("do not vote"))));
}

TEST_F(QuorumReport, NamesAReplicaThatAbstainsAndTheDiskThatItWaitsFor) {
  answers(1);
  answers(2).status.abstaining = true;
  answers(3).member.disk = 99;
  EXPECT_THAT(explain_missing_quorum(inventory, roster),
              AllOf(HasSubstr("Replicas on warren@host2 do not vote"),
                    HasSubstr("Start warren@host3 with the original disk")));
}

TEST_F(QuorumReport, DoesNotAskForAReplacedDiskWhileANodeIsStopped) {
  answers(1);
  answers(3).member.disk = 99;
  EXPECT_THAT(explain_missing_quorum(inventory, roster), HasSubstr("Start warren@host2 with"));
}

TEST_F(QuorumReport, ANodeIsDispensableOnlyIfTheOthersCanElect) {
  answers(1);
  answers(2);
  EXPECT_FALSE(has_quorum_without(NodeId(1), inventory, roster));
  answers(3);
  EXPECT_TRUE(has_quorum_without(NodeId(1), inventory, roster));
}

}  // namespace
}  // namespace warren::cluster
