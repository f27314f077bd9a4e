#include "broker/queue/dispatch/dispatcher.h"

#include "tests/unit/broker/queue/fixture.h"

namespace warren::queue {
namespace {

class DispatcherTest : public testing::Test {
 protected:
  DispatcherTest() { world.start(); }
  World world;
};

TEST_F(DispatcherTest, HandsOutInPublishingOrder) {
  world.publish_many(orders, 5);
  world.consume(session_a, 1, orders);
  Poll all = world.run();
  ASSERT_EQ(all.consumes.size(), 1u);
  EXPECT_EQ(all.consumes[0].verdict, ConsumeVerdict::ok);
  EXPECT_EQ(ordinals_of(all.handouts), (std::vector<std::uint64_t>{0, 1, 2, 3, 4}));
  for (const Handout& handout : all.handouts)
    EXPECT_FALSE(handout.redelivered);
}

TEST_F(DispatcherTest, CountsComeInSlicesByTheIdsOfQueues) {
  constexpr QueueId without_record{100};
  world.machine.create(bills, Settings{}, world.effects);
  world.publish_many(orders, 5);
  world.publish(bills);
  world.consume(session_a, 1, orders, 2);
  world.run();
  world.consume(session_a, 2, without_record);
  const auto first = world.dispatcher.context().queues.counts_after({}, 2);
  ASSERT_EQ(first.size(), 2u);
  EXPECT_EQ(first[0].queue, without_record);
  EXPECT_EQ(std::tie(first[1].ready, first[1].unacknowledged, first[1].consumers),
            std::tuple(3u, 2u, 1u));
  const auto rest = world.dispatcher.context().queues.counts_after(orders, 2);
  ASSERT_EQ(rest.size(), 1u);
  EXPECT_EQ(std::tie(rest[0].queue, rest[0].ready), std::tuple(bills, 1u));
}

TEST_F(DispatcherTest, AConsumerNeverHoldsMoreThanItsPrefetch) {
  world.publish_many(orders, 10);
  world.consume(session_a, 1, orders, 3);
  Poll all = world.run();
  ASSERT_EQ(all.handouts.size(), 3u);
  EXPECT_TRUE(world.settle(session_a, all.handouts[1]));
  EXPECT_EQ(ordinals_of(world.run().handouts), std::vector<std::uint64_t>{3});
}

TEST_F(DispatcherTest, EqualConsumersTakeTurns) {
  world.consume(session_a, 1, orders);
  world.consume(session_b, 2, orders);
  world.publish_many(orders, 4);
  std::vector<std::uint64_t> order;
  for (const Handout& handout : world.run().handouts)
    order.push_back(handout.consumer.value);
  EXPECT_EQ(order, (std::vector<std::uint64_t>{1, 2, 1, 2}));
}

TEST_F(DispatcherTest, ANoAckConsumerIsBoundedUntilItsFrontEndSettles) {
  DispatcherConfig config;
  config.no_ack_messages = 2;
  World bounded(config);
  bounded.start();
  bounded.publish_many(orders, 5);
  Consumer consumer;
  consumer.number = ConsumerNumber(1), consumer.queue = orders, consumer.no_ack = true;
  bounded.dispatcher.add_consumer(session_a, consumer);
  Poll all = bounded.run();
  ASSERT_EQ(all.handouts.size(), 2u);
  bounded.settle(session_a, all.handouts[0]);
  EXPECT_EQ(bounded.run().handouts.size(), 1u);
}

TEST_F(DispatcherTest, AGetTakesTheHeadAndTellsWhatIsLeft) {
  world.publish_many(orders, 3);
  world.get(session_a, orders, 7);
  Poll& first = world.poll();
  EXPECT_TRUE(first.gets.empty());
  ASSERT_EQ(first.needs.marks.size(), 1u);
  EXPECT_EQ(first.needs.marks[0].below, Ordinal(1)) << "no stride for a get";
  Needs needs = first.needs;
  world.commit(needs);
  Poll all = world.run();
  ASSERT_EQ(all.gets.size(), 1u);
  EXPECT_EQ(all.gets[0].verdict, GetVerdict::message);
  EXPECT_EQ(all.gets[0].ready_left, 2u);
  EXPECT_EQ(all.gets[0].request.origin.tag, 7u);
  EXPECT_EQ(all.gets[0].handout->ordinal, Ordinal(0));
  EXPECT_TRUE(world.settle(session_a, *all.gets[0].handout));
}

TEST_F(DispatcherTest, AGetOfAnEmptyQueueIsEmptyAtOnce) {
  world.get(session_a, orders);
  EXPECT_EQ(world.poll().gets.at(0).verdict, GetVerdict::empty);
  world.get(session_a, QueueId(555));
  EXPECT_EQ(world.poll().gets.at(0).verdict, GetVerdict::empty) << "not made yet: nothing in it";
}

TEST_F(DispatcherTest, PurgeSparesWhatIsHeldAndStopsTheQueueUntilApplied) {
  world.publish_many(orders, 5);
  world.consume(session_a, 1, orders, 1);
  Handout held = world.run().handouts.at(0);
  auto spared = world.dispatcher.resolve_purge(session_b, orders);
  EXPECT_EQ(spared, std::vector{held.held.message});
  world.consume(session_b, 2, orders);
  world.get(session_b, orders);
  Poll frozen = world.run();
  EXPECT_TRUE(frozen.handouts.empty() && frozen.gets.empty() && frozen.consumes.empty());
  EXPECT_EQ(world.machine.purge(orders, spared, world.effects).value, 4u);
  world.applied();
  Poll thawed = world.run();
  EXPECT_EQ(thawed.gets.at(0).verdict, GetVerdict::empty);
  EXPECT_EQ(thawed.consumes.at(0).verdict, ConsumeVerdict::ok);
  EXPECT_TRUE(world.settle(session_a, held));
  EXPECT_TRUE(world.machine.find(orders)->messages.empty());
}

TEST_F(DispatcherTest, PurgeTakesWhatCameBack) {
  world.publish_many(orders, 2);
  world.consume(session_a, 1, orders, 1);
  Handout handout = world.run().handouts.at(0);
  world.dispatcher.cancel_consumer(session_a, ConsumerNumber(1), world.now);
  world.settle(session_a, handout, SettleKind::requeue_nack);
  auto spared = world.dispatcher.resolve_purge(session_b, orders);
  EXPECT_TRUE(spared.empty());
  EXPECT_EQ(world.machine.purge(orders, spared, world.effects).value, 2u);
  world.applied();
  EXPECT_EQ(world.dispatcher.counts(orders).ready, 0u);
}

TEST_F(DispatcherTest, SealIfUnusedIsRefusedWhileThereIsAConsumer) {
  world.consume(session_a, 1, orders);
  world.run();
  SealVerdict verdict = world.dispatcher.resolve_seal(session_b, orders, true);
  EXPECT_TRUE(verdict.in_use);
  EXPECT_EQ(world.machine.seal(orders, false, verdict, world.effects).code, OutcomeCode::in_use);
  world.applied();
  world.publish(orders);
  EXPECT_EQ(world.run().handouts.size(), 1u) << "the queue goes on";
  world.dispatcher.cancel_consumer(session_a, ConsumerNumber(1), world.now);
  EXPECT_FALSE(world.dispatcher.resolve_seal(session_b, orders, true).in_use);
}

TEST_F(DispatcherTest, APollIsBoundedAndQueuesShareIt) {
  world.machine.create(bills, Settings{}, world.effects);
  world.consume(session_a, 1, orders);
  world.consume(session_a, 2, bills);
  world.run();
  world.publish_many(orders, 200);
  world.publish_many(bills, 200);
  Poll& first = world.poll(128);
  EXPECT_EQ(first.handouts.size(), 128u);
  EXPECT_TRUE(first.more);
  auto of = [&](QueueId queue) {
    return std::count_if(first.handouts.begin(), first.handouts.end(),
                         [&](const Handout& handout) { return handout.queue == queue; });
  };
  EXPECT_EQ(of(orders), 64);
  EXPECT_EQ(of(bills), 64);
}

TEST_F(DispatcherTest, CountsCoverReadyMessagesAndTheirBytes) {
  world.publish(orders, 100);
  world.publish(orders, 50);
  world.consume(session_a, 1, orders, 1);
  world.run();
  QueueCounts counts = world.dispatcher.counts(orders);
  EXPECT_EQ(counts.ready, 1u);
  EXPECT_EQ(counts.ready_bytes, 50u);
  EXPECT_EQ(counts.unacknowledged, 1u);
  EXPECT_EQ(counts.consumers, 1u);
  EXPECT_EQ(world.dispatcher.counts(QueueId(9)).ready, 0u);
  int seen = 0;
  world.dispatcher.for_each_consumer(orders, [&](SessionId, const Consumer&, bool active) {
    EXPECT_TRUE(active);
    ++seen;
  });
  EXPECT_EQ(seen, 1);
}

TEST_F(DispatcherTest, EndingATermDropsEverything) {
  world.publish(orders);
  world.consume(session_a, 1, orders);
  Handout handout = world.run().handouts.at(0);
  world.dispatcher.end_term();
  EXPECT_FALSE(bool(world.dispatcher.context().term.number()));
  EXPECT_FALSE(world.dispatcher.has_work());
  EXPECT_FALSE(world.dispatcher.resolve_settle(session_a, orders, handout.held, SettleKind::ack));
  world.publish(orders);
  EXPECT_TRUE(world.poll().handouts.empty());
}

using DispatcherDeathTest = DispatcherTest;

TEST_F(DispatcherDeathTest, OnlyAttachedSessionsMayAsk) {
  EXPECT_DEATH(world.consume(session_c, 1, orders), "not attached");
  EXPECT_DEATH(world.poll(0), "nothing");
  EXPECT_DEATH(world.dispatcher.begin_term(Term(0), world.now, Stamp()), "number");
}

}  // namespace
}  // namespace warren::queue
