#include "broker/queue/ages/message_ages.h"

#include "tests/unit/broker/queue/fixture.h"

namespace warren::queue {
namespace {

class AgingQueue : public World {
 public:
  explicit AgingQueue(const Settings& settings = {}) {
    lead(1);
    attach(session_a);
    machine.store_arrivals();
    machine.create(orders, settings, effects);
    applied();
  }

  MessageAges ages() const { return dispatcher.ages(orders, now); }
  // Publishes a message, and lets ten seconds pass.
  MessageId add(std::optional<std::uint8_t> priority = {}) {
    const MessageId id = publish(orders, 100, {}, priority);
    pass(10'000);
    return id;
  }
  void restore(const RestoredState& state) {
    Enqueue command{{begin_entry(), Slot(0)}, 10, {}, stamp(), std::span(&orders, 1)};
    command.restored = &state;
    machine.enqueue(command, effects);
    applied();
  }
  Handout take() {
    get(session_a, orders);
    return *run().gets.at(0).handout;
  }
};

TEST(MessageAges, AMessageKeepsItsAgeWhenItIsDeliveredAndRequeued) {
  AgingQueue queue;
  EXPECT_EQ(queue.ages().ready_ms, std::nullopt);
  const MessageId first = queue.add(), second = queue.add();
  EXPECT_EQ(queue.ages().ready_ms, 20'000u);
  EXPECT_EQ(queue.ages().unacknowledged_ms, std::nullopt);
  const Handout held = queue.take();
  EXPECT_EQ(queue.ages().ready_ms, 10'000u);
  EXPECT_EQ(queue.ages().unacknowledged_ms, 20'000u);
  EXPECT_EQ(queue.ages().heads[0]->id, second);
  EXPECT_EQ(queue.ages().heads[1]->id, first);
  queue.take();
  queue.settle(session_a, held, SettleKind::requeue_nack);
  EXPECT_EQ(queue.ages().ready_ms, 20'000u);
  EXPECT_EQ(queue.ages().unacknowledged_ms, 10'000u);
}

TEST(MessageAges, TheOldestMayHaveALowerPriorityThanTheHead) {
  Settings settings;
  settings.max_priority = 5;
  AgingQueue queue(settings);
  queue.add(1);
  const MessageId urgent = queue.add(4);
  queue.take();
  EXPECT_EQ(queue.ages().ready_ms, 20'000u);
  EXPECT_EQ(queue.ages().unacknowledged_ms, 10'000u);
  EXPECT_EQ(queue.ages().heads[0], std::nullopt);
  EXPECT_EQ(queue.ages().heads[1]->id, urgent);
}

TEST(MessageAges, AnUnacknowledgedMessageIsFoundBehindManyReadyOnes) {
  AgingQueue queue;
  queue.publish_many(orders, 300);
  queue.pass(5000);
  queue.add();
  queue.consume(session_a, 1, orders);
  const std::vector<Handout> held = queue.run().handouts;
  queue.dispatcher.cancel_consumer(session_a, ConsumerNumber(1), queue.now);
  for (std::size_t i = 0; i < 300; ++i)
    queue.settle(session_a, held.at(i), SettleKind::requeue_nack);
  EXPECT_EQ(queue.ages().ready_ms, 15'000u);
  EXPECT_EQ(queue.ages().unacknowledged_ms, 10'000u);
}

TEST(MessageAges, ADelayIsNoPartOfTheAge) {
  AgingQueue queue;
  queue.publish(orders, 100, {}, {}, 60'000);
  queue.pass(59'000);
  EXPECT_EQ(queue.ages().ready_ms, std::nullopt);
  queue.pass(1000);
  queue.pass(3000);
  EXPECT_EQ(queue.ages().ready_ms, 3000u);
}

TEST(MessageAges, AMessageIsNotOverdueBecauseOfItsRetryDelay) {
  Settings settings;
  settings.retry = {RetryKind::all, 60'000, {}, 0};
  AgingQueue queue(settings);
  queue.add();
  queue.settle(session_a, queue.take(), SettleKind::requeue_nack);
  EXPECT_EQ(queue.ages().ready_ms, std::nullopt);
  queue.pass(61'000);
  EXPECT_EQ(queue.ages().ready_ms, 71'000u);
  EXPECT_EQ(queue.ages().overdue_ms, 1000u);
}

TEST(MessageAges, AMessageThatWaitsToBeDeadLetteredIsNotOverdue) {
  Settings settings;
  settings.message_ttl_ms = 60'000;
  AgingQueue expiring(settings);
  settings.dead_letters = DeadLettering{"/", "bills", "dead"};
  AgingQueue delaying(settings);
  expiring.add();
  delaying.add();
  EXPECT_EQ(expiring.ages().overdue_ms, 10'000u);
  EXPECT_EQ(delaying.ages().overdue_ms, 0u);
  EXPECT_EQ(delaying.ages().ready_ms, 10'000u);
}

TEST(MessageAges, ANewLeaderKnowsThemOnceTheSessionsHaveAttached) {
  AgingQueue queue;
  queue.add();
  queue.add();
  const Handout held = queue.take();
  queue.lead(2);
  EXPECT_EQ(queue.ages().ready_ms, std::nullopt);
  queue.attach(session_a, {{.queue = orders, .held = {held.held}}});
  EXPECT_EQ(queue.ages().ready_ms, 10'000u);
  EXPECT_EQ(queue.ages().unacknowledged_ms, 20'000u);
}

TEST(MessageAges, ASnapshotKeepsThem) {
  AgingQueue queue;
  queue.add();
  queue.add();
  const Machine copy = copy_by_snapshot(queue.machine);
  EXPECT_EQ(snapshot_of(copy), snapshot_of(queue.machine));
  EXPECT_EQ(ages_of(*copy.find(orders), nullptr, queue.stamp()).ready_ms, 20'000u);
}

TEST(MessageAges, ReplicasAgreeOnMessagesFromBeforeLevel4) {
  World world;
  world.start();
  world.publish(orders);
  world.pass(5000);
  EXPECT_EQ(world.dispatcher.ages(orders, world.now).ready_ms, 5000u);
  Machine restarted = copy_by_snapshot(world.machine);
  EXPECT_EQ(ages_of(*restarted.find(orders), nullptr, world.stamp()).ready_ms, std::nullopt);
  const Enqueue later{{++world.entry, Slot(0)}, 10, {}, world.stamp(), std::span(&orders, 1)};
  for (Machine* replica : {&world.machine, &restarted}) {
    Effects effects;
    replica->store_arrivals();
    replica->enqueue(later, effects);
  }
  EXPECT_EQ(snapshot_of(restarted), snapshot_of(world.machine));
  EXPECT_EQ(world.dispatcher.ages(orders, world.now).ready_ms, std::nullopt);
}

TEST(MessageAges, ARestoredMessageCountsWithItsSavedAgeWhereverItStands) {
  AgingQueue queue;
  queue.add();
  queue.restore({.number = 500'000, .as = RestoredAs::ready});
  EXPECT_EQ(queue.ages().ready_ms, 500'000u);
  queue.restore({.as = RestoredAs::ready});
  EXPECT_EQ(queue.ages().ready_ms, std::nullopt);
  queue.take();
  EXPECT_EQ(queue.ages().unacknowledged_ms, 10'000u);
}

}  // namespace
}  // namespace warren::queue
