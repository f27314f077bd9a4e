#include "broker/queue/recovery/failover_marks.h"

#include <algorithm>
#include <iterator>

#include "tests/unit/broker/queue/fixture.h"

namespace warren::queue {
namespace {

class FailoverMarksTest : public testing::Test {
 protected:
  FailoverMarksTest() { world.start(); }
  World world;
};

TEST_F(FailoverMarksTest, NothingGoesOutBeforeMarkAndTouchAreCommitted) {
  world.publish(orders);
  world.consume(session_a, 1, orders);
  Poll& first = world.poll();
  EXPECT_TRUE(first.handouts.empty());
  ASSERT_EQ(first.needs.marks.size(), 1u);
  EXPECT_EQ(first.needs.marks[0].below, Ordinal(1024));
  ASSERT_EQ(first.needs.touches.size(), 1u);
  Needs needs = first.needs;
  EXPECT_TRUE(world.poll().needs.empty()) << "each is asked for once";
  Needs mark_only;
  mark_only.marks = needs.marks;
  world.commit(mark_only);
  EXPECT_TRUE(world.poll().handouts.empty());
  needs.marks.clear();
  world.commit(needs);
  EXPECT_EQ(world.poll().handouts.size(), 1u);
}

TEST_F(FailoverMarksTest, MarkAndTouchJoinTheEnqueueEntryIfAConsumerWaits) {
  world.consume(session_a, 1, orders);
  world.run();
  world.publish(orders);
  EXPECT_EQ(world.poll().handouts.size(), 1u) << "no second commit";
  EXPECT_TRUE(world.last.needs.empty());
}

TEST_F(FailoverMarksTest, NoMarkOrTouchIsAddedIfNoConsumerWaits) {
  EnqueuePlan plan = world.dispatcher.plan_enqueue(orders, LevelNumber(0), 1);
  EXPECT_FALSE(plan.mark);
  EXPECT_TRUE(plan.touches.empty());
  world.consume(session_a, 1, orders, 1);
  world.publish(orders);
  world.run();
  EXPECT_FALSE(world.dispatcher.plan_enqueue(orders, LevelNumber(0), 1).mark)
      << "the only consumer is full";
}

TEST_F(FailoverMarksTest, TheMarkIsAskedForInStridesAheadOfNeed) {
  world.publish_many(orders, 1500);
  world.consume(session_a, 1, orders, 1);
  std::size_t marks = 0;
  for (int i = 0; i < 1500; ++i) {
    Poll all = world.run();
    ASSERT_EQ(all.handouts.size(), 1u);
    ASSERT_TRUE(world.settle(session_a, all.handouts[0]));
    Ordinal mark = world.machine.find(orders)->messages.mark(LevelNumber(0)).committed;
    EXPECT_LE(mark.value, all.handouts[0].ordinal.value + 1 + 1024);
    marks = mark.value;
  }
  EXPECT_GE(marks, 1500u);
}

// The consumer acknowledges everything that it can get before each of ten commits.
std::size_t deliveries_in_ten_commits(MqttEpoch epoch, std::uint64_t max_lead) {
  World world(DispatcherConfig{.mark_stride = 8, .max_mark_stride = 128});
  world.start();
  world.publish_many(orders, 400);
  Consumer consumer;
  consumer.number = ConsumerNumber(1);
  consumer.queue = orders;
  consumer.prefetch = 4;
  consumer.mqtt_epoch = epoch;
  world.dispatcher.add_consumer(session_a, consumer);
  std::size_t delivered = 0;
  for (int commit = 0; commit < 10; ++commit) {
    Needs needs;
    for (bool more = true; more;) {
      const Poll polled = world.poll();
      std::ranges::copy(polled.needs.marks, std::back_inserter(needs.marks));
      std::ranges::copy(polled.needs.touches, std::back_inserter(needs.touches));
      for (const Handout& handout : polled.handouts)
        EXPECT_TRUE(world.settle(session_a, handout));
      delivered += polled.handouts.size();
      more = !polled.handouts.empty();
    }
    world.commit(needs);
    const Ordinal mark = world.machine.find(orders)->messages.mark(LevelNumber(0)).committed;
    EXPECT_LE(mark.value, delivered + max_lead);
  }
  return delivered;
}

TEST_F(FailoverMarksTest, AFastConsumerIsNotLimitedToTheFirstStridePerCommit) {
  EXPECT_EQ(deliveries_in_ten_commits(MqttEpoch(), 128), 400u);
}

TEST_F(FailoverMarksTest, AnMqttSessionKeepsTheSmallestStride) {
  EXPECT_EQ(deliveries_in_ten_commits(MqttEpoch(1), 8), 9 * 8u);
}

TEST_F(FailoverMarksTest, ALocalGroupNeedsNothingCommitted) {
  DispatcherConfig config;
  config.local = true;
  World local(config);
  local.start();
  local.publish(orders);
  local.consume(session_a, 1, orders, 1);
  Poll& polled = local.poll();
  EXPECT_EQ(polled.handouts.size(), 1u);
  EXPECT_TRUE(polled.needs.empty());
  EXPECT_FALSE(local.dispatcher.plan_enqueue(orders, LevelNumber(0), 1).mark);
}

TEST_F(FailoverMarksTest, TouchBitsOfTheIdleAreClearedLazily) {
  world.publish(orders);
  world.consume(session_a, 1, orders);
  Handout handout = world.run().handouts.at(0);
  world.dispatcher.cancel_consumer(session_a, ConsumerNumber(1), world.now);
  EXPECT_EQ(world.dispatcher.next_deadline(), world.now + Milliseconds(60'000));
  world.pass(60'000);
  EXPECT_TRUE(world.run().needs.untouches.empty());
  EXPECT_TRUE(world.machine.holdings().touched(session_a, orders)) << "it holds a message";
  world.settle(session_a, handout);
  world.pass(60'000);
  EXPECT_EQ(world.poll().needs.untouches.size(), 1u);
  Needs needs = world.last.needs;
  world.publish(orders);
  world.consume(session_a, 2, orders);
  Poll& waiting = world.poll();
  EXPECT_TRUE(waiting.handouts.empty()) << "a bit being cleared does not count";
  ASSERT_EQ(waiting.needs.touches.size(), 1u);
  needs.touches = waiting.needs.touches;
  world.commit(needs);
  EXPECT_EQ(world.run().handouts.size(), 1u);
}

TEST_F(FailoverMarksTest, ABitIsNotClearedUnderAConsumer) {
  world.consume(session_a, 1, orders);
  world.publish(orders);
  world.run();
  world.dispatcher.cancel_consumer(session_a, ConsumerNumber(1), world.now);
  world.consume(session_a, 2, orders);
  world.pass(120'000);
  EXPECT_TRUE(world.poll().needs.untouches.empty());
}

}  // namespace
}  // namespace warren::queue
