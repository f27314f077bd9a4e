#include "broker/queue/dispatch/consumer_admission.h"

#include "tests/unit/broker/queue/fixture.h"

namespace warren::queue {
namespace {

class ConsumerAdmissionTest : public testing::Test {
 protected:
  ConsumerAdmissionTest() { world.start(); }
  World world;
};

TEST_F(ConsumerAdmissionTest, CancelKeepsCheckoutsWithTheSession) {
  world.publish(orders);
  world.consume(session_a, 1, orders);
  Handout handout = world.run().handouts.at(0);
  world.dispatcher.cancel_consumer(session_a, ConsumerNumber(1), world.now);
  EXPECT_EQ(world.run().consumers_gone, std::vector{orders});
  EXPECT_EQ(world.dispatcher.counts(orders).unacknowledged, 1u);
  EXPECT_EQ(world.dispatcher.checkout_of(orders, handout.held.message), handout.held.checkout);
  EXPECT_TRUE(world.settle(session_a, handout));
  EXPECT_EQ(world.dispatcher.checkout_of(orders, handout.held.message), std::nullopt);
}

TEST_F(ConsumerAdmissionTest, OnlyTheLastConsumersCancelIsReported) {
  world.consume(session_a, 1, orders);
  world.consume(session_b, 2, orders);
  world.dispatcher.cancel_consumer(session_a, ConsumerNumber(1), world.now);
  world.dispatcher.cancel_consumer(session_a, ConsumerNumber(77), world.now);
  EXPECT_TRUE(world.run().consumers_gone.empty());
  world.dispatcher.session_ended(session_b);
  EXPECT_EQ(world.run().consumers_gone, std::vector{orders});
}

TEST_F(ConsumerAdmissionTest, ExclusiveMeansAlone) {
  std::map<std::uint64_t, ConsumeVerdict> verdicts;
  const auto run = [&] {
    for (const ConsumeAnswer& answer : world.run().consumes)
      verdicts[answer.number.value] = answer.verdict;
  };
  Consumer alone;
  alone.number = ConsumerNumber(1), alone.queue = orders, alone.exclusive = true;
  world.dispatcher.add_consumer(session_a, alone);
  world.consume(session_b, 2, orders);
  run();
  world.dispatcher.cancel_consumer(session_a, ConsumerNumber(1), world.now);
  world.consume(session_b, 3, orders);
  alone.number = ConsumerNumber(4);
  world.dispatcher.add_consumer(session_a, alone);
  run();
  EXPECT_EQ(verdicts,
            (std::map<std::uint64_t, ConsumeVerdict>{{1, ConsumeVerdict::ok},
                                                     {2, ConsumeVerdict::exclusive_use},
                                                     {3, ConsumeVerdict::ok},
                                                     {4, ConsumeVerdict::exclusive_use}}));
}

TEST_F(ConsumerAdmissionTest, RegisteringTwiceIsOneConsumer) {
  world.consume(session_a, 1, orders);
  world.consume(session_a, 1, orders);
  EXPECT_EQ(world.run().consumes.size(), 2u);
  EXPECT_EQ(world.dispatcher.counts(orders).consumers, 1u);
}

TEST_F(ConsumerAdmissionTest, RequestsForASealedOrRemovedQueueAreRefused) {
  world.machine.seal(orders, false, {}, world.effects);
  world.applied();
  world.get(session_a, orders);
  world.consume(session_a, 1, orders);
  world.machine.remove(bills, CatalogIndex(5), world.effects);
  world.applied();
  world.get(session_a, bills);
  world.consume(session_a, 2, bills);
  Poll all = world.run();
  for (const GetAnswer& get : all.gets)
    EXPECT_EQ(get.verdict, GetVerdict::queue_gone);
  for (const ConsumeAnswer& answer : all.consumes)
    EXPECT_EQ(answer.verdict, ConsumeVerdict::queue_gone);
  EXPECT_EQ(all.gets.size() + all.consumes.size(), 4u);
}

TEST_F(ConsumerAdmissionTest, AConsumerMayComeBeforeItsQueuesFirstMessage) {
  world.consume(session_a, 1, bills);
  world.run();
  EnqueuePlan plan = world.dispatcher.plan_enqueue(bills, LevelNumber(0), 1);
  EXPECT_TRUE(plan.mark);
  world.machine.create(bills, Settings{}, world.effects);
  Needs needs;
  needs.marks.push_back(*plan.mark);
  needs.touches = plan.touches;
  world.commit(needs);
  world.publish(bills);
  EXPECT_EQ(world.run().handouts.size(), 1u);
}

TEST_F(ConsumerAdmissionTest, SealCancelsConsumersAndAnswersWaitingRequests) {
  world.publish_many(orders, 3);
  world.consume(session_a, 1, orders, 1);
  Handout held = world.run().handouts.at(0);
  SealVerdict verdict = world.dispatcher.resolve_seal(session_b, orders, false);
  EXPECT_EQ(verdict.held, 1u);
  world.consume(session_b, 2, orders);
  world.get(session_b, orders);
  EXPECT_EQ(world.machine.seal(orders, false, verdict, world.effects),
            (Outcome{OutcomeCode::ok, 2}));
  world.applied();
  Poll all = world.run();
  EXPECT_EQ(all.cancelled.at(0).number, ConsumerNumber(1));
  EXPECT_EQ(all.consumes.at(0).verdict, ConsumeVerdict::queue_gone);
  EXPECT_EQ(all.gets.at(0).verdict, GetVerdict::queue_gone);
  EXPECT_TRUE(all.consumers_gone.empty()) << "it is going already";
  EXPECT_TRUE(world.settle(session_a, held));
  world.machine.remove(orders, CatalogIndex(500), world.effects);
  world.applied();
  EXPECT_EQ(world.dispatcher.counts(orders).consumers, 0u);
}

TEST_F(ConsumerAdmissionTest, RemovingAQueueCancelsWhatIsLeft) {
  world.publish(orders);
  world.consume(session_a, 1, orders);
  Handout handout = world.run().handouts.at(0);
  world.machine.remove(orders, CatalogIndex(500), world.effects);
  world.applied();
  EXPECT_EQ(world.run().cancelled.size(), 1u);
  EXPECT_FALSE(world.settle(session_a, handout));
  EXPECT_EQ(world.dead_entries, std::vector{handout.held.message.entry});
  EXPECT_TRUE(world.dispatcher.context().sessions.all().at(session_a).queues.empty());
}

}  // namespace
}  // namespace warren::queue
