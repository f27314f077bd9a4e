#include "broker/queue/backup/restored_state.h"

#include "broker/queue/filling.h"
#include "tests/unit/broker/queue/fixture.h"

namespace warren::queue {
namespace {

Outcome enqueue_restored(World& world, QueueId queue, const RestoredState& state,
                         std::optional<std::uint64_t> ttl_ms = std::nullopt) {
  Enqueue command{{world.begin_entry(), Slot(0)}, 10, {}, world.stamp(), std::span(&queue, 1)};
  command.restored = &state;
  command.ttl_ms = ttl_ms;
  const Outcome outcome = world.machine.enqueue(command, world.effects);
  world.applied();
  EXPECT_EQ(snapshot_of(copy_by_snapshot(world.machine)), snapshot_of(world.machine));
  return outcome;
}

RestoredState ready_at(std::uint64_t restore, std::uint64_t index) {
  return {.as = RestoredAs::ready, .position = {restore, index}};
}

TEST(RestorePosition, AQueueTakesEachMessageOnceAndInOrder) {
  World world;
  world.start();
  for (const std::uint64_t index : {0, 1, 0, 1, 2})
    EXPECT_EQ(enqueue_restored(world, orders, ready_at(7, index)), Outcome());
  EXPECT_EQ(copy_by_snapshot(world.machine).find(orders)->restore->index, 3u);
  for (const std::uint64_t index : {std::uint64_t{4}, RestorePosition::query_index})
    EXPECT_EQ(enqueue_restored(world, orders, ready_at(7, index)),
              (Outcome{OutcomeCode::rejected, 3}));
  EXPECT_EQ(world.machine.find(orders)->messages.size(), 3u);
}

TEST(RestorePosition, ALaterRestoreFencesAnEarlierOne) {
  World world;
  world.start();
  enqueue_restored(world, orders, ready_at(7, 0));
  EXPECT_EQ(enqueue_restored(world, orders, ready_at(8, 1)), (Outcome{OutcomeCode::rejected, 0}));
  EXPECT_EQ(enqueue_restored(world, orders, ready_at(8, 0)), Outcome());
  EXPECT_EQ(enqueue_restored(world, orders, ready_at(7, 1)).code, OutcomeCode::in_use);
  EXPECT_EQ(world.machine.find(orders)->messages.size(), 2u);
}

TEST(RestorePosition, APurgedQueueIsFilledFromTheStart) {
  World world;
  world.start();
  enqueue_restored(world, orders, ready_at(7, 0));
  world.machine.purge(orders, {}, world.effects);
  world.applied();
  EXPECT_EQ(enqueue_restored(world, orders, ready_at(7, 1)), (Outcome{OutcomeCode::rejected, 0}));
}

TEST(RestorePosition, AnExpiredMessageReachesNoConsumerButItsDeadLetterExchange) {
  World world;
  world.start();
  world.consume(session_a, 1, orders);
  Settings settings;
  settings.dead_letters = DeadLettering{"/", "bills", "dead"};
  world.machine.create(bills, settings, world.effects);
  for (const QueueId queue : {orders, bills}) {
    enqueue_restored(world, queue, ready_at(7, 0), 0);
    EXPECT_TRUE(world.machine.find(queue)->messages.empty());
    EXPECT_EQ(world.machine.find(queue)->restore->index, 1u);
  }
  EXPECT_TRUE(world.run().handouts.empty());
  ASSERT_EQ(world.machine.dead_letters().size(), 1u);
  EXPECT_EQ(world.machine.dead_letters().find(bills)->letters[0].reason, DeathReason::expired);
  begin_filling(settings);
  world.machine.configure(bills, settings, world.effects);
  enqueue_restored(world, bills, ready_at(7, 1), 0);
  EXPECT_EQ(world.machine.find(bills)->messages.size(), 1u) << "it waits until all are restored";
}

TEST(RestoredState, KeepsTheDeliveryCountAndTheRetryDelay) {
  World world;
  world.start();
  world.consume(session_a, 1, orders);
  enqueue_restored(world, orders, {0, 500, 3, 2, RestoredAs::redelivered});
  EXPECT_TRUE(world.run().handouts.empty());
  world.pass(500);
  const Poll poll = world.run();
  ASSERT_EQ(poll.handouts.size(), 1u);
  EXPECT_EQ(poll.handouts[0].delivery_count, 2u);
  EXPECT_EQ(poll.handouts[0].acquired_count, 2u) << "a classic queue stores only failures";
}

struct CopiedRows : testing::Test {
  CopiedRows() {
    world.start();
    Settings settings;
    settings.stream = Retention();
    world.machine.create(bills, settings, world.effects);
  }
  Outcome copy(RestoredAs as, std::uint64_t index, std::uint64_t offset, QueueId to = bills) {
    return enqueue_restored(world, to, {.number = offset, .as = as, .position = {7, index}});
  }
  std::uint64_t end() const {
    return world.machine.find(bills)->messages.next(LevelNumber()).value;
  }

  World world;
};

TEST_F(CopiedRows, EachIsStoredOnceAtItsOffsetAndTheEndMayFollowAGap) {
  using enum RestoredAs;
  EXPECT_EQ(copy(copied_in_place, 0, 5), Outcome());
  EXPECT_EQ(copy(copied_in_place, 0, 5), (Outcome{OutcomeCode::rejected, 6}));
  EXPECT_EQ(copy(copied_in_place, 9, 9), (Outcome{OutcomeCode::rejected, 6}));
  EXPECT_EQ(copy(copied_in_place, 6, 8), Outcome());
  EXPECT_EQ(copy(end_of_copy, 9, 3), (Outcome{OutcomeCode::rejected, 9}));
  EXPECT_EQ(copy(end_of_copy, 9, 11), Outcome());
  EXPECT_EQ(end(), 11u);
  EXPECT_EQ(world.machine.find(bills)->messages.size(), 2u);
  EXPECT_EQ(copy(copied_in_place, 0, 0, orders).code, OutcomeCode::rejected);
}

TEST_F(CopiedRows, AfterAClientsRecordTheyAreOnlyAppendedEvenIfTheirOffsetIsFree) {
  using enum RestoredAs;
  EXPECT_EQ(copy(copied_in_place, 0, 0), Outcome());
  world.publish(bills);
  EXPECT_EQ(copy(copied_in_place, 1, 5), (Outcome{OutcomeCode::rejected, 1}));
  EXPECT_EQ(copy(end_of_copy, 1, 5), (Outcome{OutcomeCode::rejected, 1}));
  EXPECT_EQ(copy(copied_to_end, 1, 5), Outcome());
  EXPECT_EQ(end(), 3u);
  EXPECT_EQ(copy(copied_to_end, 1, 5), (Outcome{OutcomeCode::rejected, 6}));
}

TEST(RestoredState, AStreamKeepsOffsetsAndTimesButNeverGoesBack) {
  World world;
  world.start();
  Settings settings;
  settings.stream = Retention();
  world.machine.create(bills, settings, world.effects);
  enqueue_restored(world, bills, {70, 9000, 0, 0, RestoredAs::in_stream});
  enqueue_restored(world, bills, {900, 4000, 0, 0, RestoredAs::in_stream});
  enqueue_restored(world, bills, {5, 8000, 0, 0, RestoredAs::in_stream});
  const QueueRecord& stream = *world.machine.find(bills);
  EXPECT_EQ(stream.stream->first(), Ordinal(70));
  EXPECT_EQ(stream.messages.next(LevelNumber()), Ordinal(902));
  EXPECT_EQ(stream.stream->time_of(Ordinal(70)).next(9000), world.stamp());
  EXPECT_EQ(stream.stream->time_of(Ordinal(901)).next(4000), world.stamp());
}

TEST(RestoredState, ADeadLetterStaysInAQueueWithoutADeadLetterExchange) {
  World world;
  world.start();
  Settings settings;
  settings.dead_letters = DeadLettering{"/", "bills", "dead"};
  world.machine.create(bills, settings, world.effects);
  for (const QueueId queue : {orders, bills})
    enqueue_restored(world, queue, {1, 0, 0, 0, RestoredAs::dead_letter});
  EXPECT_EQ(world.machine.find(orders)->messages.size(), 1u);
  ASSERT_EQ(world.machine.dead_letters().size(), 1u);
  EXPECT_EQ(world.machine.dead_letters().find(bills)->letters[0].reason, DeathReason::expired);
}

}  // namespace
}  // namespace warren::queue
