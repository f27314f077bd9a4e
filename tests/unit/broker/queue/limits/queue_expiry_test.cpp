#include "broker/queue/limits/queue_expiry.h"

#include "tests/unit/broker/queue/limits/limits_fixture.h"

namespace warren::queue {
namespace {

TEST_F(LimitsTest, AnUnusedQueueExpires) {
  Settings settings;
  settings.expires_ms = 5000;
  start(settings);
  world.pass(4999);
  EXPECT_TRUE(world.run().expired.empty());
  world.pass(1);
  EXPECT_EQ(world.run().expired, std::vector{orders});
}

TEST_F(LimitsTest, AQueueDoesNotExpireWhileItHasADelayedMessage) {
  start({.expires_ms = 5000});
  world.publish(orders, 5, {}, {}, 8000);
  for (const std::int64_t milliseconds : {5000, 2000, 1000}) {
    world.pass(milliseconds);
    EXPECT_TRUE(world.run().expired.empty());
  }
  world.pass(1000);
  EXPECT_EQ(world.run().expired, std::vector{orders});
}

// Nothing was due in the group for a minute, so no tick has updated the dispatcher's time.
TEST_F(LimitsTest, AnIdleGroupKnowsTheTimeWhenAQueueIsDeclared) {
  start(Settings{});
  world.now += Milliseconds(60'000);
  Settings settings;
  settings.expires_ms = 5000;
  world.machine.create(bills, settings, world.effects);
  world.applied();
  world.dispatcher.on_declared(bills, world.now);
  world.pass(4999);
  EXPECT_TRUE(world.run().expired.empty());
  world.pass(1);
  EXPECT_EQ(world.run().expired, std::vector{bills});
}

TEST_F(LimitsTest, AnIdleGroupKnowsTheTimeWhenTheLastConsumerGoes) {
  Settings settings;
  settings.expires_ms = 5000;
  start(settings);
  world.consume(session_a, 1, orders);
  world.run();
  world.now += Milliseconds(60'000);
  world.dispatcher.cancel_consumer(session_a, ConsumerNumber(1), world.now);
  world.pass(0);
  EXPECT_TRUE(world.run().expired.empty());
}

TEST_F(LimitsTest, AQueueUsedBeforeItsExpiryIsReportedIsKept) {
  Settings settings;
  settings.expires_ms = 5000;
  start(settings);
  world.pass(5000);
  EXPECT_EQ(world.dispatcher.on_declared(orders, world.now), DeletionState::none);
  EXPECT_TRUE(world.run().expired.empty());
}

TEST_F(LimitsTest, OnlyAConsumerKeepsAQueueWhoseExpiryWasReported) {
  Settings settings;
  settings.expires_ms = 5000;
  start(settings);
  world.pass(5000);
  ASSERT_EQ(world.run().expired, std::vector{orders});
  world.get(session_a, orders);
  world.run();
  EXPECT_EQ(world.dispatcher.on_declared(orders, world.now), DeletionState::begun);
  world.pass(2000);
  EXPECT_EQ(world.run().expired, std::vector{orders});
  world.consume(session_a, 1, orders);
  world.run();
  world.dispatcher.cancel_consumer(session_a, ConsumerNumber(1), world.now);
  EXPECT_EQ(world.dispatcher.on_declared(orders, world.now), DeletionState::none);
}

TEST_F(LimitsTest, APolicyDoesNotTakeBackAUseThatTheRecordLacks) {
  Settings settings;
  settings.expires_ms = 5000;
  start(settings);
  world.run();
  world.pass(1500);
  world.dispatcher.on_declared(orders, world.now);
  world.run();
  settings.max_length = 10;
  world.machine.configure(orders, settings, world.effects);
  world.applied();
  world.pass(4999);
  EXPECT_TRUE(world.run().expired.empty());
  world.pass(1);
  EXPECT_EQ(world.run().expired, std::vector{orders});
}

TEST_F(LimitsTest, TheEndOfXExpiresKeepsAReportedQueueOnlyIfNoSealHasCome) {
  Settings settings;
  settings.expires_ms = 5000;
  start(settings);
  world.pass(5000);
  ASSERT_EQ(world.run().expired, std::vector{orders});
  world.machine.configure(orders, Settings(), world.effects);
  world.applied();
  EXPECT_EQ(world.dispatcher.on_declared(orders, world.now), DeletionState::begun);
  world.pass(2000);
  EXPECT_TRUE(world.run().expired.empty());
  EXPECT_EQ(world.dispatcher.on_declared(orders, world.now), DeletionState::none);
}

TEST_F(LimitsTest, AQueueThatHasMovedHereAwaitsNoEarlierUse) {
  Settings settings;
  settings.expires_ms = 5000;
  start(settings);
  QueueExpiry& expiry = world.dispatcher.expiry();
  ASSERT_TRUE(expiry.requested_use(orders));
  expiry.on_arrived(orders);
  EXPECT_FALSE(expiry.requested_use(orders));
}

TEST_F(LimitsTest, ADeclareDoesNotKeepAQuorumQueue) {
  Settings settings;
  settings.expires_ms = 5000;
  settings.counts_returns = true;
  start(settings);
  world.dispatcher.on_declared(orders, world.now);
  world.pass(4000);
  world.dispatcher.on_declared(orders, world.now);
  world.pass(1000);
  EXPECT_EQ(world.run().expired, std::vector{orders});
}

TEST_F(LimitsTest, ConsumersGetsAndDeclaresKeepAQueue) {
  Settings settings;
  settings.expires_ms = 5000;
  start(settings);
  world.pass(4000);
  world.get(session_a, orders);
  world.run();
  world.pass(4000);
  world.dispatcher.on_declared(orders, world.now);
  world.pass(4000);
  world.consume(session_a, 1, orders);
  world.run();
  world.pass(100000);
  EXPECT_TRUE(world.run().expired.empty());
  world.dispatcher.cancel_consumer(session_a, ConsumerNumber(1), world.now);
  world.pass(4999);
  EXPECT_TRUE(world.run().expired.empty());
  world.pass(1);
  EXPECT_EQ(world.run().expired, std::vector{orders});
}

}  // namespace
}  // namespace warren::queue
