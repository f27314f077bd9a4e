#include "tests/unit/broker/queue_group/link_fixture.h"

namespace warren::queue_group {
namespace {

// A consumer with prefetch 1 has acknowledged the only message, and the ack is not committed yet.
class DelayedAck : public Link {
 protected:
  void SetUp() override {
    leader.config.ack_delay = 15ms;
    change_leader(Term(2));
    consume(1);
    publish("first");
    settle();
    ASSERT_EQ(deliveries.size(), 1u);
    ack_last();
    ASSERT_EQ(unsettled(), 1u);
  }
  void change_leader(Term term) {
    leader.lead(term, now);
    settle();
    client.connect(now);
    settle();
  }
  void ack_last(std::uint64_t tag = 0, SettleKind kind = SettleKind::ack) {
    client.submit({ClientCommand(Settle{{1, tag}, q, kind, {deliveries.back().held}})}, now);
    settle();
  }
};

TEST_F(DelayedAck, IsCommittedWhenTheDelayEnds) {
  EXPECT_EQ(leader.host->next_deadline(), now + 15ms);
  now += 15ms;
  settle();
  EXPECT_EQ(unsettled(), 0u);
}

TEST_F(DelayedAck, SharesTheEntryOfTheNextPublishWhichNeverWaits) {
  const std::uint64_t entries = leader.last;
  for (std::size_t count = 1; count <= 20; ++count) {
    publish("next", count);
    settle();
    ASSERT_EQ(outcomes.back().origin.tag, count);
    ASSERT_EQ(deliveries.size(), count + 1);
    ack_last();
  }
  EXPECT_EQ(leader.last, entries + 20);
}

TEST_F(DelayedAck, NeverStopsAConsumerOfABacklog) {
  for (int i = 0; i < 300; ++i)
    publish("backlog");
  settle();
  for (std::size_t count = 2; count <= 301; ++count) {
    ASSERT_EQ(deliveries.size(), count);
    ack_last();
  }
}

TEST_F(DelayedAck, IsCommittedAtOnceForAClose) {
  bool closed = false;
  client.close(1, [&] { closed = true; }, now);
  settle();
  EXPECT_TRUE(closed);
  EXPECT_EQ(unsettled(), 0u);
}

TEST_F(DelayedAck, IsCommittedAtOnceForACount) {
  bool counted = false;
  client.ask(AnyQuery(Count{q}), Program::Then([&] { counted = true; }), now);
  settle();
  EXPECT_TRUE(counted);
  EXPECT_EQ(unsettled(), 0u);
}

TEST_F(DelayedAck, IsCommittedAtOnceByTheNextLeader) {
  change_leader(Term(3));
  EXPECT_EQ(unsettled(), 0u);
  EXPECT_EQ(deliveries.size(), 1u);
}

TEST_F(DelayedAck, AnAckOfATransactionIsNotDelayed) {
  publish("second");
  settle();
  ack_last(9);
  EXPECT_EQ(outcomes.back().origin.tag, 9u);
  EXPECT_EQ(unsettled(), 0u);
}

TEST_F(DelayedAck, ARequeueIsNotDelayed) {
  publish("second");
  settle();
  ack_last(0, SettleKind::requeue_nack);
  EXPECT_EQ(deliveries.size(), 3u);
}

TEST_F(DelayedAck, DoesNotHoldUpADelayedMessage) {
  publish("second");
  publish("delayed", 0, 5);
  settle();
  ack_last();
  now += 6ms;
  settle();
  EXPECT_EQ(deliveries.back().content.body, "delayed");
}

}  // namespace
}  // namespace warren::queue_group
