#include "broker/node/storage_limit/storage_ledger.h"

#include <gtest/gtest.h>

namespace warren {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t mib = 1u << 20, vhost_limit = 100 * mib;
constexpr std::uint64_t admitted_step = vhost_limit / StorageLedger::steps_per_limit;

// The reply of node `node`, which leads the group of the same number.
proto::StoredBytesReply stored_reply(std::uint32_t node, std::uint64_t stored,
                                     std::uint64_t admitted = 0, std::uint64_t decided = 0) {
  proto::StoredBytesReply reply;
  reply.set_node(node);
  proto::GroupBytes& group = *reply.add_groups();
  group.set_group(node);
  group.set_applied(10);
  group.set_leads(true);
  group.set_catalog_index(5);
  proto::VhostBytes& bytes = *group.add_vhosts();
  bytes.set_vhost("v");
  bytes.set_stored_bytes(stored);
  proto::VhostPublishes& publishes = *reply.add_publishes();
  publishes.set_vhost("v");
  publishes.set_admitted_bytes(admitted);
  publishes.set_decided_bytes(decided);
  return reply;
}

class StorageLedgerTest : public testing::Test {
 protected:
  service::StorageAllowance measure(std::vector<proto::StoredBytesReply> replies,
                                    std::vector<NodeId> unanswered = {}) {
    const StorageRound round{CatalogIndex(5),
                             {{"v", vhost_limit}},
                             {GroupId(1), GroupId(2)},
                             std::move(replies),
                             std::move(unanswered)};
    return ledger.add(round, now).at("v");
  }

  StorageLedger ledger{NodeId(1)};
  BootTime now{10s};
};

TEST_F(StorageLedgerTest, OneMeasurementAdmitsOneStepOrTheRemainingRoom) {
  EXPECT_EQ(measure({stored_reply(1, 0), stored_reply(2, 0)}).admit_below, admitted_step);
  const auto allowance = measure({stored_reply(1, 60 * mib), stored_reply(2, 39 * mib)});
  EXPECT_EQ(allowance.stored_bytes, 99 * mib);
  EXPECT_EQ(allowance.admit_below, mib);
  EXPECT_FALSE(allowance.is_full);
}

TEST_F(StorageLedgerTest, AVhostAtItsLimitIsFullUntilItStoresLess) {
  const auto allowance = measure({stored_reply(1, 60 * mib), stored_reply(2, 40 * mib)});
  EXPECT_TRUE(allowance.is_full);
  EXPECT_EQ(allowance.admit_below, 0u);
  EXPECT_FALSE(measure({stored_reply(1, 60 * mib), stored_reply(2, 0)}).is_full);
}

TEST_F(StorageLedgerTest, UndecidedPublishesOfOtherNodesTakeUpRoom) {
  const std::vector replies{stored_reply(1, 90 * mib), stored_reply(2, 0, 10 * mib)};
  EXPECT_FALSE(measure(replies).is_decided());
  now += StorageLedger::undecided_patience;
  EXPECT_TRUE(measure(replies).is_full);
}

TEST_F(StorageLedgerTest, APublishDecidedDuringARoundCountsUntilTheNext) {
  measure({stored_reply(1, 97 * mib), stored_reply(2, 0)});
  const std::vector replies{stored_reply(1, 97 * mib), stored_reply(2, 0, 2 * mib, 2 * mib)};
  EXPECT_EQ(measure(replies).admit_below, mib);
  EXPECT_EQ(measure(replies).admit_below, 3 * mib);
}

TEST_F(StorageLedgerTest, AGroupOfASilentNodeKeepsItsLastReport) {
  measure({stored_reply(1, 0), stored_reply(2, vhost_limit)});
  EXPECT_TRUE(measure({stored_reply(1, 0)}, {NodeId(2)}).is_full);
}

TEST_F(StorageLedgerTest, PublishesStayChargedWhileAGroupIsNotMeasured) {
  measure({stored_reply(1, 0), stored_reply(2, 98 * mib)});
  for (int round = 0; round < 3; ++round)
    EXPECT_EQ(measure({stored_reply(1, 0, 2 * mib, 2 * mib)}, {NodeId(2)}).admit_below, 0u);
}

TEST_F(StorageLedgerTest, ANodesFirstPublishesAreChargedWhileAGroupIsNotMeasured) {
  proto::StoredBytesReply idle = stored_reply(1, 0);
  idle.clear_publishes();
  measure({idle, stored_reply(2, 98 * mib)});
  for (int round = 0; round < 3; ++round)
    EXPECT_EQ(measure({stored_reply(1, 0, 2 * mib, 2 * mib)}, {NodeId(2)}).admit_below, 0u);
}

TEST_F(StorageLedgerTest, PublishesStayChargedUntilASilentLeadersSuccessorReports) {
  measure({stored_reply(1, 0), stored_reply(2, 98 * mib)});
  const proto::StoredBytesReply publisher = stored_reply(1, 0, 2 * mib, 2 * mib);
  proto::StoredBytesReply follower = stored_reply(2, 99 * mib);
  follower.mutable_groups(0)->set_leads(false);
  for (int round = 0; round < 3; ++round)
    EXPECT_EQ(measure({publisher}).admit_below, 0u);
  for (int round = 0; round < 3; ++round)
    EXPECT_EQ(measure({publisher, follower}).admit_below, 0u);
  EXPECT_TRUE(measure({publisher, stored_reply(2, vhost_limit)}).is_full);
}

TEST_F(StorageLedgerTest, AGroupThatStaysWithoutALeaderKeepsNoPublishCharged) {
  measure({stored_reply(1, 0), stored_reply(2, 98 * mib)});
  const std::vector replies{stored_reply(1, 0, 2 * mib, 2 * mib)};
  measure(replies);
  now += StorageLedger::report_patience;
  measure(replies);
  EXPECT_EQ(measure(replies).admit_below, 4 * mib);
}

TEST_F(StorageLedgerTest, ADeposedLeadersReportIsIgnored) {
  proto::StoredBytesReply deposed = stored_reply(2, 0);
  deposed.mutable_groups(0)->set_applied(9);
  measure({stored_reply(1, 0), stored_reply(2, vhost_limit)});
  EXPECT_TRUE(measure({stored_reply(1, 0), deposed}).is_full);
}

TEST_F(StorageLedgerTest, AfterAStartPublishesWaitBrieflyForEveryLeader) {
  EXPECT_FALSE(measure({stored_reply(1, 0)}).is_decided());
  now += StorageLedger::report_patience;
  EXPECT_EQ(measure({stored_reply(1, 0)}).admit_below, admitted_step);
}

TEST(StorageAccount, WaitsForAMeasurementOfTheCallersLimit) {
  using enum service::StorageAccount::Verdict;
  const auto account = std::make_shared<service::StorageAccount>();
  account->set({.limit_bytes = 1000, .renew_at = 50, .admit_below = 100});
  EXPECT_EQ(account->verdict(1000), admit);
  EXPECT_EQ(account->verdict(500), wait);
  {
    service::StorageCharge charge;
    charge.add(account, 100);
    EXPECT_EQ(account->verdict(1000), wait);
    EXPECT_EQ(account->decided(), 0u);
  }
  EXPECT_EQ(account->decided(), 100u);
  account->set({.limit_bytes = 1000, .is_full = true});
  EXPECT_EQ(account->verdict(1000), refuse);
}

}  // namespace
}  // namespace warren
