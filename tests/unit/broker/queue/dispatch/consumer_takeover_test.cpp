#include "broker/queue/dispatch/consumer_takeover.h"

#include "tests/unit/broker/queue/fixture.h"

namespace warren::queue {
namespace {

// The queue has four messages, and the consumer of epoch 1 holds the first three.
class ConsumerTakeoverTest : public testing::Test {
 protected:
  using Numbers = std::vector<std::uint64_t>;

  ConsumerTakeoverTest() {
    world.start();
    world.publish_many(orders, 4);
    old = consume(session_a, 1, 3).handouts;
  }
  static Consumer of_epoch(std::uint64_t epoch, std::uint32_t prefetch = 0) {
    return {.number = ConsumerNumber(epoch),
            .queue = orders,
            .prefetch = prefetch,
            .fencing_epoch = FencingEpoch(epoch)};
  }
  Poll consume(SessionId session, std::uint64_t epoch, std::uint32_t prefetch = 0) {
    world.dispatcher.add_consumer(session, of_epoch(epoch, prefetch));
    world.check();
    return world.run();
  }
  Claim old_claim() const {
    return {of_epoch(1), orders, false, {old.at(0).held, old.at(1).held, old.at(2).held}};
  }

  World world;
  std::vector<Handout> old;
};

TEST_F(ConsumerTakeoverTest, TheNewConsumerGetsTheOldMessagesFirst) {
  const Poll poll = consume(session_b, 2);
  EXPECT_EQ(poll.cancelled.at(0).number, ConsumerNumber(1));
  EXPECT_TRUE(poll.consumers_gone.empty());
  ASSERT_EQ(ordinals_of(poll.handouts), (Numbers{0, 1, 2, 3}));
  EXPECT_TRUE(poll.handouts[2].redelivered && !poll.handouts[3].redelivered);
  EXPECT_FALSE(world.settle(session_a, old[0]));
  EXPECT_EQ(consume(session_a, 1).consumes.at(0).verdict, ConsumeVerdict::exclusive_use);
}

TEST_F(ConsumerTakeoverTest, DeliveriesWaitForTheOldConnectionsSettles) {
  ASSERT_TRUE(world.dispatcher.resolve_settle(session_a, orders, old[0].held, SettleKind::ack));
  ASSERT_TRUE(world.dispatcher.resolve_settle(session_a, orders, old[1].held, SettleKind::ack));
  EXPECT_TRUE(consume(session_a, 2).handouts.empty());
  world.apply_settle(orders, old[0].held.message);
  EXPECT_TRUE(world.run().handouts.empty());
  world.apply_settle(orders, old[1].held.message, SettleKind::requeue_lost);  // rolled back
  EXPECT_EQ(ordinals_of(world.run().handouts), (Numbers{1, 2, 3}));
}

TEST_F(ConsumerTakeoverTest, AnUnreachableNodeIsNotAwaitedAndCannotClaimLater) {
  world.dispatcher.session_detached(session_a, world.now);
  EXPECT_EQ(ordinals_of(consume(session_b, 2, 1).handouts), Numbers{0});
  world.attach(session_a, {old_claim()});
  EXPECT_EQ(world.reply.cancelled.size(), 1u);
  EXPECT_EQ(world.reply.refused.size(), 3u);
}

TEST_F(ConsumerTakeoverTest, ANewLeaderChoosesTheHigherEpochInEitherOrder) {
  const Claim claim{of_epoch(2), orders, false, {consume(session_b, 2, 1).handouts.at(0).held}};
  for (const bool old_is_first : {true, false}) {
    world.lead(old_is_first ? 2 : 3);
    if (old_is_first) world.attach(session_a, {old_claim()});
    world.attach(session_b, {claim});
    EXPECT_TRUE(world.reply.refused.empty());
    EXPECT_FALSE(world.settle(session_a, old[1], SettleKind::requeue_lost));
    if (!old_is_first) world.attach(session_a, {old_claim()});
    EXPECT_EQ(ordinals_of(world.run().handouts), (Numbers{1, 2, 3}));
    EXPECT_EQ(world.dispatcher.counts(orders).consumers, 1u);
  }
}

}  // namespace
}  // namespace warren::queue
