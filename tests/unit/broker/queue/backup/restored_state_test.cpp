#include "broker/queue/backup/restored_state.h"

#include "tests/unit/broker/queue/fixture.h"

namespace warren::queue {
namespace {

void enqueue_restored(World& world, QueueId queue, const RestoredState& state) {
  Enqueue command{{world.begin_entry(), Slot(0)}, 10, {}, world.stamp(), std::span(&queue, 1)};
  command.restored = &state;
  world.machine.enqueue(command, world.effects);
  world.applied();
  EXPECT_EQ(snapshot_of(copy_by_snapshot(world.machine)), snapshot_of(world.machine));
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
