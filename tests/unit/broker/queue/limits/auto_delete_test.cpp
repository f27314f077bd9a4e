#include "broker/queue/limits/auto_delete.h"

#include "tests/unit/broker/queue/fixture.h"

namespace warren::queue {
namespace {

class RepeatedAutoDeleteTest : public testing::Test {
 protected:
  RepeatedAutoDeleteTest() {
    world.start();
    world.machine.create(bills, {.auto_delete = true}, world.effects);
    world.consume(session_a, 1, bills);
    world.publish(bills);
    world.run();
  }
  bool is_reported_after(std::int64_t milliseconds) {
    world.pass(milliseconds);
    return world.run().consumers_gone == std::vector{bills};
  }
  DeletionState declare() { return world.dispatcher.on_declared(bills, world.now); }

  World world;
};

TEST_F(RepeatedAutoDeleteTest, AQueueIsReportedUntilItIsSealed) {
  world.dispatcher.cancel_consumer(session_a, ConsumerNumber(1), world.now);
  EXPECT_TRUE(is_reported_after(0));
  EXPECT_TRUE(is_reported_after(2000));
  world.machine.seal(bills, false, {}, world.effects);
  world.applied();
  EXPECT_FALSE(is_reported_after(2000));
}

TEST_F(RepeatedAutoDeleteTest, AQueueIsNotAbandonedWhileItHasADelayedMessage) {
  world.publish(bills, 5, {}, {}, 5000);
  world.dispatcher.cancel_consumer(session_a, ConsumerNumber(1), world.now);
  for (const std::int64_t milliseconds : {0, 2000, 2000, 1000}) {
    EXPECT_EQ(declare(), DeletionState::none);
    world.pass(milliseconds);
    world.run();
  }
  EXPECT_TRUE(is_reported_after(1000));
  EXPECT_EQ(declare(), DeletionState::begun);
}

TEST_F(RepeatedAutoDeleteTest, ANewLeaderTriesAgainIfTheQueueWasStillOnHold) {
  world.lead(2);
  EXPECT_EQ(declare(), DeletionState::awaits_consumers);
  world.pass(2000);
  EXPECT_EQ(world.poll().consumers_gone, std::vector{bills});
  const Needs lapse = world.last.needs;
  const SealVerdict refused = world.dispatcher.resolve_seal(session_b, bills, true);
  ASSERT_TRUE(refused.in_use);
  world.machine.seal(bills, false, refused, world.effects);
  world.commit(lapse);
  EXPECT_EQ(declare(), DeletionState::awaits_consumers) << "nothing deletes it now";
  EXPECT_TRUE(is_reported_after(2000));
  EXPECT_EQ(declare(), DeletionState::begun);
  EXPECT_FALSE(world.dispatcher.resolve_seal(session_b, bills, true).in_use);
}

TEST_F(RepeatedAutoDeleteTest, AConsumerWithoutMessagesGetsTheQueuesOwnTimeoutAfterAFailover) {
  world.machine.remove(bills, CatalogIndex(1), world.effects);
  const QueueId patient(103);
  world.machine.create(patient, {.auto_delete = true, .disconnected_timeout_ms = 9000},
                       world.effects);
  world.applied();
  world.consume(session_a, 2, patient);
  world.run();
  world.lead(2);
  world.pass(8999);
  EXPECT_TRUE(world.run().consumers_gone.empty());
  world.pass(1);
  EXPECT_EQ(world.run().consumers_gone, std::vector{patient});
}

TEST_F(RepeatedAutoDeleteTest, AQueueIsBeingDeletedFromItsLastConsumerUntilTheNextOne) {
  EXPECT_EQ(declare(), DeletionState::none);
  world.dispatcher.cancel_consumer(session_a, ConsumerNumber(1), world.now);
  EXPECT_EQ(declare(), DeletionState::begun);
  world.consume(session_b, 2, bills);
  world.run();
  EXPECT_EQ(declare(), DeletionState::none);
  world.machine.seal(bills, false, {}, world.effects);
  world.applied();
  EXPECT_EQ(declare(), DeletionState::begun);
}

TEST_F(RepeatedAutoDeleteTest, ANewConsumerEndsTheReports) {
  world.dispatcher.cancel_consumer(session_a, ConsumerNumber(1), world.now);
  world.run();
  world.consume(session_b, 2, bills);
  EXPECT_FALSE(is_reported_after(2000));
}

}  // namespace
}  // namespace warren::queue
