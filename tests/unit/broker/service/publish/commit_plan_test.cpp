#include "broker/service/publish/commit_plan.h"

#include <gtest/gtest.h>

#include "tests/support/fake_catalog.h"

namespace warren::service {
namespace {

class CommitPlanTest : public testing::Test, public tests::FakeCatalog {
 protected:
  static constexpr GroupId first{1}, second{2}, transient = local_group_of(NodeId(1));

  std::optional<CommitOptions> options_at(std::uint32_t level) {
    apply(catalog::RaiseLevel{catalog::Level(level)});
    return atomic_commit_options(tx, *snapshot_);
  }
  queue::Publish& publish(GroupId group) {
    tx.published.emplace_back().to.add(group, QueueId(1000));
    return tx.published.back().command;
  }
  void settle(GroupId group) { tx.settled.push_back({{.group = group}, queue::SettleKind::ack}); }

  Transaction tx;
};

TEST_F(CommitPlanTest, EachLevelGetsOnlyItsOwnFormats) {
  publish(first);
  publish(second);
  EXPECT_FALSE(options_at(2));
  EXPECT_FALSE(options_at(3).value().allows_partial);
  EXPECT_TRUE(options_at(4).value().allows_partial);
}

TEST_F(CommitPlanTest, OneGroupNeedsTheProtocolOnlyForSettles) {
  publish(first);
  EXPECT_FALSE(options_at(4));
  settle(first);
  EXPECT_TRUE(options_at(4));
}

TEST_F(CommitPlanTest, PublishesToTransientQueuesAloneWaitForNoHost) {
  publish(transient);
  publish(local_group_of(NodeId(2)));
  EXPECT_FALSE(options_at(4));
  publish(first);
  EXPECT_TRUE(options_at(4).value().skips_hosts);
}

TEST_F(CommitPlanTest, ALargeTransactionAcrossGroupsNeedsLevelFour) {
  for (int count = 0; count < 5000; ++count)
    settle(first);
  EXPECT_TRUE(options_at(3));
  settle(second);
  EXPECT_FALSE(options_at(3));
  EXPECT_TRUE(options_at(4));
}

TEST_F(CommitPlanTest, PreparedMessagesMustAllGoToThePrimary) {
  settle(first);
  publish(second).preparation.step = queue::PrepareStep::commit;
  EXPECT_FALSE(options_at(3));
  EXPECT_TRUE(options_at(4));
  publish(first).preparation.step = queue::PrepareStep::commit;
  EXPECT_FALSE(options_at(4));
}

TEST_F(CommitPlanTest, PhasesCannotOrderLargeBodiesFromBothSidesOfAMove) {
  publish(first).upload = queue::upload_of(1, 1);
  publish(second);
  EXPECT_TRUE(keeps_order_in_phases(tx));
  publish(second).upload = queue::upload_of(1, 2);
  EXPECT_FALSE(keeps_order_in_phases(tx));
}

}  // namespace
}  // namespace warren::service
