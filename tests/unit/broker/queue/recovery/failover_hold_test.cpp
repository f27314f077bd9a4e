#include "broker/queue/recovery/failover_hold.h"

#include "tests/unit/broker/queue/fixture.h"
#include "tests/unit/broker/queue/odd_entries.h"

namespace warren::queue {
namespace {

using namespace std::chrono_literals;

// Session a holds messages 0 and 1 of five when session b's node becomes the leader.
class FailoverHoldTest : public testing::Test {
 protected:
  using Ordinals = std::vector<std::uint64_t>;

  void fail_over(const Settings& settings = {}, int messages = 5) {
    world.dispatcher.marks().enable_exact_marks();
    world.dispatcher.marks().enable_consumer_marks();
    world.now = 100s;
    world.lead(1);
    world.attach(session_a);
    world.machine.create(orders, settings, world.effects);
    world.publish_many(orders, messages);
    world.dispatcher.add_consumer(session_a, holder);
    held = world.run().handouts;
    ASSERT_EQ(held.size(), 2u);
    world.dispatcher.end_term();
    world.machine = copy_by_snapshot(world.machine);
    world.lead(2);
    elected = world.now;
    if (holder.exclusive) return world.attach(session_b);
    world.attach(session_b, {claim(9, {}, 0)});
  }
  ConsumeVerdict consume_after(std::int64_t milliseconds) {
    world.pass(milliseconds);
    world.consume(session_b, 10, orders);
    return world.run().consumes.at(0).verdict;
  }
  static Claim claim(std::uint64_t number, const std::vector<Handout>& handouts,
                     std::uint32_t prefetch) {
    Claim made;
    made.consumer.number = ConsumerNumber(number);
    made.consumer.queue = made.queue = orders;
    made.consumer.prefetch = prefetch;
    made.consumer.seniority = {Term(1), number};
    for (const Handout& handout : handouts)
      made.held.push_back(handout.held);
    return made;
  }
  void report(Milliseconds silence, bool refuses, std::optional<BootTime> leases_end) {
    world.dispatcher.on_absences({{{session_a.node, elected - silence, refuses}}, leases_end});
  }
  Ordinals delivered_after(std::int64_t milliseconds) {
    world.pass(milliseconds);
    Ordinals ordinals;
    for (const Handout& handout : world.run().handouts)
      ordinals.push_back(handout.ordinal.value);
    return ordinals;
  }

  World world{{}, select_odd_entries};
  Consumer holder = claim(1, {}, 2).consumer;
  std::vector<Handout> held;
  BootTime elected{0};
  const Ordinals none, all{0, 1, 2, 3, 4};
};

TEST_F(FailoverHoldTest, ARefusingNodeLosesItsMessagesWhenTheOldLeaseEnds) {
  fail_over();
  report(0ms, true, elected + 150ms);
  EXPECT_EQ(delivered_after(149), none);
  EXPECT_EQ(delivered_after(1), all);
}

TEST_F(FailoverHoldTest, WithoutKnowingTheOldLeaseTheLeaderWaitsForTheWholeGrace) {
  fail_over();
  report(1500ms, true, std::nullopt);
  EXPECT_EQ(delivered_after(1999), none);
  EXPECT_EQ(delivered_after(1), all);
}

TEST_F(FailoverHoldTest, TheGraceOfASilentNodeCountsFromWhenItWasLastHeard) {
  fail_over();
  report(1200ms, false, elected);
  EXPECT_EQ(delivered_after(799), none);
  EXPECT_EQ(delivered_after(1), all);
}

TEST_F(FailoverHoldTest, ANodeThatIsHeardAgainGetsTheWholeGrace) {
  fail_over();
  report(1200ms, false, elected);
  world.dispatcher.on_absences({});
  EXPECT_EQ(delivered_after(1999), none);
  EXPECT_EQ(delivered_after(1), all);
}

TEST_F(FailoverHoldTest, TheQueuesOwnTimeoutKeepsOnlyTheDeliveredMessages) {
  fail_over({.disconnected_timeout_ms = 10'000});
  report(1000ms, false, elected);
  EXPECT_EQ(delivered_after(999), none) << "messages 2 and 3 may have been delivered or not";
  EXPECT_EQ(delivered_after(1), (Ordinals{2, 3, 4}));
  EXPECT_EQ(world.dispatcher.counts(orders).ready, 0u);
  const std::vector<MessageId> spared = world.dispatcher.resolve_purge(session_b, orders);
  EXPECT_EQ(world.machine.purge(orders, spared, world.effects).value, 0u);
  world.applied();
  EXPECT_EQ(delivered_after(7999), none);
  EXPECT_EQ(delivered_after(1), (Ordinals{0, 1}));
}

TEST_F(FailoverHoldTest, MessagesThatWereNeverSentAreNotOvertaken) {
  world.has_unsent = true;
  fail_over({.disconnected_timeout_ms = 10'000});
  EXPECT_EQ(delivered_after(2000), all);
}

TEST_F(FailoverHoldTest, MessagesThatWereReturnedUnseenAreNotOvertaken) {
  fail_over({.disconnected_timeout_ms = 10'000}, 2);
  world.attach(session_a, {claim(1, held, 2)});
  world.publish(orders);
  const Handout third = world.run().handouts.at(0);
  world.dispatcher.take_back(session_b, {orders, {third.held}, {ConsumerNumber(9)}}, world.now);
  world.run();
  world.publish(orders);
  world.lead(3);
  world.attach(session_b, {claim(9, {}, 0)});
  EXPECT_EQ(delivered_after(2000), (Ordinals{2, 3}));
}

TEST_F(FailoverHoldTest, AFormerActiveConsumerDoesNotStopItsSuccessor) {
  fail_over({.single_active = true, .disconnected_timeout_ms = 10'000});
  EXPECT_EQ(delivered_after(10'000), all);
  world.attach(session_a, {claim(1, {}, 2)});
  EXPECT_EQ(delivered_after(60'000), none);
  world.lead(3);
  world.attach(session_b, {claim(9, {}, 0)});
  EXPECT_EQ(delivered_after(0), all);
}

TEST_F(FailoverHoldTest, ASessionThatReturnsWithinTheTimeoutKeepsWhatItClaims) {
  fail_over({.disconnected_timeout_ms = 10'000});
  EXPECT_EQ(delivered_after(2000), (Ordinals{2, 3, 4}));
  world.attach(session_a, {claim(1, {held[1]}, 1)});
  EXPECT_TRUE(world.reply.refused.empty());
  EXPECT_EQ(delivered_after(0), Ordinals{0});
  EXPECT_EQ(delivered_after(20'000), none);
}

TEST_F(FailoverHoldTest, NewMessagesAreDeliveredDuringTheGraceIfNoneCanBeOvertaken) {
  fail_over({.disconnected_timeout_ms = 10'000}, 2);
  world.publish(orders);
  EXPECT_EQ(delivered_after(250), Ordinals{2});
  world.pass(1750);
  world.run();
  EXPECT_EQ(delivered_after(7999), none);
  EXPECT_EQ(delivered_after(1), (Ordinals{0, 1}));
}

TEST_F(FailoverHoldTest, ASingleActiveConsumerIsNotReplacedWithinTheTimeout) {
  fail_over({.single_active = true, .disconnected_timeout_ms = 10'000});
  report(0ms, true, elected);
  world.consume(session_b, 10, orders);
  world.pass(2000);
  const Poll waiting = world.run();
  EXPECT_EQ(waiting.consumes.size(), 1u) << "a further consumer is admitted after the grace";
  EXPECT_TRUE(waiting.handouts.empty());
  EXPECT_EQ(delivered_after(7999), none);
  world.attach(session_a, {claim(1, held, 3)});
  const std::vector<Handout> next = world.run().handouts;
  ASSERT_EQ(next.size(), 1u);
  EXPECT_EQ(next[0].session, session_a);
}

TEST_F(FailoverHoldTest, TheDeliveredMessagesAreStoredWithTheQueue) {
  fail_over({.disconnected_timeout_ms = 10'000});
  Machine restored;
  ASSERT_TRUE(restored.restore_group(world.machine.encoded_group()));
  ASSERT_TRUE(restored.restore_queue(*world.machine.encoded_queue(orders)));
  EXPECT_EQ(restored.find(orders)->delivered->at(LevelNumber(0)), Ordinal(2));
}

TEST_F(FailoverHoldTest, AnUnchangedLeaderAlsoReturnsTheMessagesOfARefusingNodeAtOnce) {
  fail_over();
  world.attach(session_a, {claim(1, held, 2)});
  EXPECT_EQ(delivered_after(0), (Ordinals{2, 3, 4}));
  world.dispatcher.session_detached(session_a, world.now);
  EXPECT_EQ(delivered_after(10), none);
  report(0ms, true, std::nullopt);
  EXPECT_EQ(delivered_after(0), (Ordinals{0, 1}));
}

TEST_F(FailoverHoldTest, LimitsApplyWhileASingleActiveConsumerIsAwaited) {
  Settings settings{.single_active = true, .disconnected_timeout_ms = 10'000};
  settings.message_ttl_ms = 3000;
  settings.max_length = 3;
  fail_over(settings, 2);
  world.publish_many(orders, 6);
  EXPECT_EQ(delivered_after(2000), none);
  EXPECT_EQ(world.dispatcher.counts(orders).ready, 3u);
  EXPECT_EQ(delivered_after(1000), none);
  EXPECT_EQ(world.dispatcher.counts(orders).ready, 0u);
  world.attach(session_a, {claim(1, held, 2)});
  EXPECT_EQ(world.reply.renewed.size(), 2u);
}

TEST_F(FailoverHoldTest, OnlyTheMessagesThatAFilterSelectedAreReserved) {
  holder.filter = "odd";
  fail_over({.disconnected_timeout_ms = 10'000});
  EXPECT_EQ(delivered_after(2000), (Ordinals{0, 2, 4}));
  EXPECT_EQ(delivered_after(7999), none);
  EXPECT_EQ(delivered_after(1), (Ordinals{1, 3}));
}

TEST_F(FailoverHoldTest, ExclusiveUseLastsForTheTimeout) {
  holder.exclusive = true;
  fail_over({.disconnected_timeout_ms = 10'000});
  EXPECT_EQ(consume_after(9999), ConsumeVerdict::exclusive_use);
  EXPECT_EQ(consume_after(1), ConsumeVerdict::ok);
}

TEST_F(FailoverHoldTest, ACancelledExclusiveConsumerExcludesNobodyAfterAFailover) {
  holder.exclusive = true;
  fail_over({.disconnected_timeout_ms = 10'000});
  world.attach(session_a, {{holder, orders, false, {}, {}}});
  world.run();
  world.dispatcher.cancel_consumer(session_a, holder.number, world.now);
  world.run();
  world.lead(3);
  world.attach(session_b);
  EXPECT_EQ(consume_after(2000), ConsumeVerdict::ok);
}

}  // namespace
}  // namespace warren::queue
