// A paused queue delivers nothing, but its limits still apply.
#include "tests/unit/broker/queue/limits/limits_fixture.h"

namespace warren::queue {
namespace {

class PausedQueueTest : public LimitsTest {
 protected:
  void set_paused(bool paused) {
    Settings settings = *world.machine.find(orders)->settings;
    settings.paused_at = CatalogIndex(paused ? 7 : 0);
    world.begin_entry();
    world.machine.configure(orders, settings, world.effects);
    world.applied();
  }
  // A paused queue with a consumer that has room.
  void start_paused(const Settings& settings) {
    start(settings);
    world.consume(session_a, 1, orders);
    world.run();
    set_paused(true);
  }
};

TEST_F(PausedQueueTest, ConsumersReceiveInOrderAfterTheResume) {
  start_paused({});
  world.publish_many(orders, 3);
  world.consume(session_b, 2, orders, 1);
  const Poll during = world.run();
  EXPECT_TRUE(during.handouts.empty());
  EXPECT_EQ(during.consumes.size(), 1u) << "a new consumer is admitted";
  set_paused(false);
  EXPECT_EQ(ordinals_of(world.run().handouts), (std::vector<std::uint64_t>{0, 1, 2}));
}

TEST_F(PausedQueueTest, AGetFindsItEmpty) {
  start_paused({});
  world.publish(orders);
  world.get(session_b, orders);
  const Poll out = world.run();
  ASSERT_EQ(out.gets.size(), 1u);
  EXPECT_EQ(out.gets[0].verdict, GetVerdict::empty);
  EXPECT_EQ(count(), 1u);
}

TEST_F(PausedQueueTest, HeldMessagesAreSettledAndRequeuedOnesWait) {
  start({});
  world.consume(session_a, 1, orders);
  world.publish_many(orders, 2);
  const Poll held = world.run();
  set_paused(true);
  EXPECT_TRUE(world.settle(session_a, held.handouts.at(0)));
  EXPECT_TRUE(world.settle(session_a, held.handouts.at(1), SettleKind::requeue_nack));
  EXPECT_TRUE(world.run().handouts.empty());
  EXPECT_EQ(ready().size(), 1u);
}

TEST_F(PausedQueueTest, ANewLeaderDeliversNothing) {
  start_paused({});
  world.publish(orders);
  world.lead(2);
  world.attach(session_a);
  world.attach(session_b);
  world.consume(session_b, 2, orders);
  world.pass(5000);
  EXPECT_TRUE(world.run().handouts.empty());
  set_paused(false);
  EXPECT_EQ(world.run().handouts.size(), 1u);
}

TEST_F(PausedQueueTest, MessagesExpireAlthoughAConsumerWaits) {
  start_paused(ttl(1000));
  world.publish(orders);
  world.run();
  world.pass(1000);
  EXPECT_TRUE(world.run().handouts.empty());
  EXPECT_TRUE(ready().empty());
}

TEST_F(PausedQueueTest, TheLengthLimitDropsAlthoughAConsumerWaits) {
  start_paused(max_length(1));
  const auto published = world.publish_many(orders, 3);
  EXPECT_TRUE(world.run().handouts.empty());
  EXPECT_EQ(ready(), std::vector{published.back()});
}

TEST_F(PausedQueueTest, ADrainEndsAtOnce) {
  start_paused({});
  world.publish(orders);
  world.dispatcher.set_delivery_limit(session_a, ConsumerNumber(1), 10);
  world.run();
  const auto status = world.dispatcher.check_link(session_a, ConsumerNumber(1), true).status;
  ASSERT_TRUE(status);
  EXPECT_TRUE(status->at_end);
  EXPECT_EQ(status->available, 0u);
}

}  // namespace
}  // namespace warren::queue
