// What consumers settle: whose it is, when it frees their credit, and how it comes back.
#include "broker/queue/dispatch/checkout_tracker.h"

#include "tests/unit/broker/queue/fixture.h"

namespace warren::queue {
namespace {

class CheckoutTrackerTest : public testing::Test {
 protected:
  CheckoutTrackerTest() { world.start(); }
  World world;
};

TEST_F(CheckoutTrackerTest, AnAckFreesCreditBeforeItIsCommitted) {
  world.publish_many(orders, 2);
  world.consume(session_a, 1, orders, 1);
  Handout first = world.run().handouts.at(0);
  EXPECT_TRUE(world.dispatcher.resolve_settle(session_a, orders, first.held, SettleKind::ack));
  EXPECT_EQ(ordinals_of(world.run().handouts), std::vector<std::uint64_t>{1});
  QueueCounts counts = world.dispatcher.counts(orders);
  EXPECT_EQ(counts.ready, 0u) << "a message being settled is neither ready";
  EXPECT_EQ(counts.unacknowledged, 1u) << "nor held";
  world.apply_settle(orders, first.held.message);
  EXPECT_EQ(world.dispatcher.counts(orders).unacknowledged, 1u);
}

TEST_F(CheckoutTrackerTest, AnAckWithoutACheckoutRemovesOnlyAReadyMessage) {
  const std::vector<MessageId> ids = world.publish_many(orders, 4);
  world.consume(session_a, 1, orders, 1);
  world.run();
  const auto settle = [&](MessageId id, SettleKind kind) {
    return world.dispatcher.resolve_settle(session_a, orders, {id, CheckoutId()}, kind);
  };
  EXPECT_FALSE(settle(ids[0], SettleKind::ack)) << "a consumer holds it";
  EXPECT_FALSE(settle(ids[2], SettleKind::reject));
  EXPECT_TRUE(settle(ids[2], SettleKind::ack));
  EXPECT_FALSE(settle(ids[2], SettleKind::ack));
  world.consume(session_b, 2, orders);
  EXPECT_EQ(ordinals_of(world.run().handouts), (std::vector<std::uint64_t>{1, 3}));
  world.apply_settle(orders, ids[2]);
  EXPECT_EQ(world.dispatcher.counts(orders).ready, 0u);
}

TEST_F(CheckoutTrackerTest, WhoGivesBackItsOnlyMessageIsHandedItAgain) {
  world.publish_many(orders, 2);
  world.consume(session_a, 1, orders, 1);
  const Held first = world.run().handouts.at(0).held;
  EXPECT_TRUE(world.dispatcher.resolve_settle(session_a, orders, first, SettleKind::requeue_nack));
  EXPECT_TRUE(world.run().handouts.empty()) << "nothing overtakes it";
  world.apply_settle(orders, first.message, SettleKind::requeue_nack);
  EXPECT_EQ(ordinals_of(world.run().handouts), std::vector<std::uint64_t>{0});
}

TEST_F(CheckoutTrackerTest, TheNextActiveConsumerGetsWhatTheOneBeforeItHeld) {
  Settings settings;
  settings.single_active = true;
  world.machine.create(bills, settings, world.effects);
  world.applied();
  world.publish_many(bills, 3);
  world.consume(session_a, 1, bills, 1);
  const Held first = world.run().handouts.at(0).held;
  world.consume(session_b, 2, bills);
  EXPECT_TRUE(world.dispatcher.resolve_settle(session_a, bills, first, SettleKind::requeue_lost));
  world.dispatcher.cancel_consumer(session_a, ConsumerNumber(1), world.now);
  EXPECT_TRUE(world.run().handouts.empty());
  world.apply_settle(bills, first.message, SettleKind::requeue_lost);
  EXPECT_EQ(ordinals_of(world.run().handouts), (std::vector<std::uint64_t>{0, 1, 2}));
}

TEST_F(CheckoutTrackerTest, ASecondSettleOfTheSameCheckoutIsDropped) {
  world.publish(orders);
  world.consume(session_a, 1, orders);
  Handout handout = world.run().handouts.at(0);
  EXPECT_TRUE(world.dispatcher.resolve_settle(session_a, orders, handout.held, SettleKind::ack));
  EXPECT_FALSE(world.dispatcher.resolve_settle(session_a, orders, handout.held, SettleKind::ack));
  world.apply_settle(orders, handout.held.message);
  EXPECT_FALSE(world.dispatcher.resolve_settle(session_a, orders, handout.held, SettleKind::ack));
}

TEST_F(CheckoutTrackerTest, OnlyTheHoldersCurrentCheckoutIsAccepted) {
  world.publish(orders);
  world.consume(session_a, 1, orders);
  Handout handout = world.run().handouts.at(0);
  Held wrong = handout.held;
  wrong.checkout.counter += 1;
  EXPECT_FALSE(world.dispatcher.resolve_settle(session_a, orders, wrong, SettleKind::ack));
  EXPECT_FALSE(world.dispatcher.resolve_settle(session_b, orders, handout.held, SettleKind::ack));
  EXPECT_FALSE(world.dispatcher.resolve_settle(session_a, bills, handout.held, SettleKind::ack));
  wrong.message.slot = Slot(9);
  EXPECT_FALSE(world.dispatcher.resolve_settle(session_a, orders, wrong, SettleKind::ack));
  EXPECT_TRUE(world.dispatcher.resolve_settle(session_a, orders, handout.held, SettleKind::ack));
}

TEST_F(CheckoutTrackerTest, AStaleSettleOfWhatSomebodyElseHoldsIsDropped) {
  world.publish(orders);
  world.consume(session_a, 1, orders, 1);
  Handout first = world.run().handouts.at(0);
  world.dispatcher.cancel_consumer(session_a, ConsumerNumber(1), world.now);
  world.consume(session_b, 2, orders, 1);
  EXPECT_TRUE(world.settle(session_a, first, SettleKind::requeue_nack));
  Handout second = world.run().handouts.at(0);
  EXPECT_EQ(second.session, session_b);
  EXPECT_FALSE(world.settle(session_a, first));
  EXPECT_TRUE(world.settle(session_b, second));
}

TEST_F(CheckoutTrackerTest, WhatComesBackKeepsItsPlaceAndIsRedelivered) {
  world.publish_many(orders, 5);
  world.consume(session_a, 1, orders, 3);
  Poll all = world.run();
  world.dispatcher.cancel_consumer(session_a, ConsumerNumber(1), world.now);
  for (std::size_t i : {2, 0})
    world.settle(session_a, all.handouts[i], SettleKind::requeue_nack);
  world.consume(session_b, 2, orders);
  Poll again = world.run();
  EXPECT_EQ(ordinals_of(again.handouts), (std::vector<std::uint64_t>{0, 2, 3, 4}));
  EXPECT_TRUE(again.handouts[0].redelivered);
  EXPECT_TRUE(again.handouts[1].redelivered);
  EXPECT_FALSE(again.handouts[2].redelivered);
  EXPECT_EQ(again.handouts[0].delivery_count, 0u);
}

TEST_F(CheckoutTrackerTest, FailedDeliveriesAreCountedInTheNextOne) {
  world.publish(orders);
  world.consume(session_a, 1, orders, 1);
  world.settle(session_a, world.run().handouts.at(0), SettleKind::requeue_lost);
  Handout again = world.run().handouts.at(0);
  EXPECT_EQ(again.delivery_count, 1u);
  EXPECT_TRUE(again.redelivered);
}

TEST_F(CheckoutTrackerTest, AReturnIsReadyOnlyWhenItIsApplied) {
  world.publish(orders);
  world.consume(session_a, 1, orders, 1);
  Handout handout = world.run().handouts.at(0);
  EXPECT_TRUE(
      world.dispatcher.resolve_settle(session_a, orders, handout.held, SettleKind::requeue_nack));
  EXPECT_TRUE(world.run().handouts.empty());
  world.apply_settle(orders, handout.held.message, SettleKind::requeue_nack);
  EXPECT_EQ(world.run().handouts.size(), 1u);
}

}  // namespace
}  // namespace warren::queue
