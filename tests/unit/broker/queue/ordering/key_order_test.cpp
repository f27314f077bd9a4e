#include "broker/queue/ordering/key_order.h"

#include <map>
#include <set>

#include "tests/unit/broker/queue/fixture.h"
#include "tests/unit/broker/queue/prepared.h"

namespace warren::queue {
namespace {

class KeyOrderTest : public testing::Test {
 protected:
  using Ordinals = std::vector<std::uint64_t>;

  void start(Settings settings = {}) {
    settings.order_key = order_by_routing_key;
    world.dispatcher.marks().enable_exact_marks();
    world.lead(1);
    world.attach(session_a);
    world.attach(session_b);
    world.machine.create(orders, settings, world.effects);
    world.applied();
  }
  // One message for each key, in one entry. 0 is no key.
  void publish(const std::vector<std::uint64_t>& keys) {
    MessageId id{world.begin_entry(), Slot(0)};
    for (const std::uint64_t key : keys) {
      const OneKey headers({0, key});
      world.machine.enqueue({.message = id,
                             .size = 1,
                             .stamp = world.stamp(),
                             .queues = {&orders, 1},
                             .headers = &headers},
                            world.effects);
      ++id.slot;
    }
    world.applied();
  }
  // The ordinals of the messages that are handed out now.
  Ordinals run() {
    const std::vector<Handout> handouts = world.run().handouts;
    for (const Handout& handout : handouts)
      latest[handout.ordinal.value] = handout;
    return ordinals_of(handouts);
  }
  void settle(std::uint64_t ordinal, SettleKind kind = SettleKind::ack) {
    EXPECT_TRUE(world.settle(latest.at(ordinal).session, latest.at(ordinal), kind));
  }
  static Consumer consumer(std::uint64_t number, std::uint32_t prefetch = 0, bool no_ack = false) {
    return {
        .number = ConsumerNumber(number), .queue = orders, .prefetch = prefetch, .no_ack = no_ack};
  }
  Claim claim(const Consumer& of, const Ordinals& held = {}) {
    Claim made{of, orders};
    for (const std::uint64_t ordinal : held)
      made.held.push_back(latest.at(ordinal).held);
    return made;
  }
  void fail_over() {
    world.dispatcher.end_term();
    world.machine = copy_by_snapshot(world.machine);
    world.lead(2);
  }
  void acknowledge_renewed() {
    for (const auto& renewed : std::vector(world.reply.renewed))
      EXPECT_TRUE(world.settle(session_a, orders, {renewed.message, renewed.now}));
  }

  World world;
  std::map<std::uint64_t, Handout> latest;
};

TEST_F(KeyOrderTest, DeliversOneMessageOfEachKeyAndAllWithoutAKey) {
  start();
  publish({1, 1, 2, 0, 0, 2, 1});
  world.consume(session_a, 1, orders);
  world.consume(session_b, 2, orders);
  EXPECT_EQ(run(), (Ordinals{0, 2, 3, 4}));
  EXPECT_EQ(world.dispatcher.counts(orders).ready, 3u);
  settle(2);
  EXPECT_EQ(run(), Ordinals{5});
  settle(0, SettleKind::reject);
  EXPECT_EQ(run(), Ordinals{1});
}

// After a failover, the first message would otherwise be delivered again after the second.
TEST_F(KeyOrderTest, TheNextMessageWaitsUntilTheAckIsCommittedAndHurriesIt) {
  start();
  publish({1, 1});
  world.consume(session_a, 1, orders);
  EXPECT_EQ(run(), Ordinals{0});
  EXPECT_FALSE(world.last.awaits_acks);
  ASSERT_TRUE(world.dispatcher.resolve_settle(session_a, orders, latest[0].held, SettleKind::ack));
  EXPECT_EQ(run(), Ordinals{});
  EXPECT_TRUE(world.last.awaits_acks);
  world.apply_settle(orders, latest[0].held.message);
  EXPECT_EQ(run(), Ordinals{1});
}

TEST_F(KeyOrderTest, ARetryDelaysOnlyItsKeyAlsoAcrossAFailover) {
  start({.retry = {RetryKind::all, 5000, 5000}});
  publish({1, 1});
  world.consume(session_a, 1, orders);
  run();
  settle(0, SettleKind::requeue_nack);
  publish({2});
  EXPECT_EQ(run(), Ordinals{2});
  settle(2);
  fail_over();
  world.attach(session_a, {claim(consumer(1))});
  publish({2});
  EXPECT_EQ(run(), Ordinals{3});
  world.pass(5000);
  EXPECT_EQ(run(), Ordinals{0});
}

TEST_F(KeyOrderTest, ACancelledConsumerKeepsItsKeyUntilItSettles) {
  start();
  publish({1, 1});
  world.consume(session_a, 1, orders);
  run();
  world.dispatcher.cancel_consumer(session_a, ConsumerNumber(1), world.now);
  world.consume(session_b, 2, orders);
  EXPECT_EQ(run(), Ordinals{});
  settle(0, SettleKind::requeue_lost);
  EXPECT_EQ(run(), Ordinals{0});
}

TEST_F(KeyOrderTest, AGetSkipsAnyNumberOfMessagesOfAHeldKey) {
  start();
  publish(std::vector<std::uint64_t>(3000, 1));
  publish({2});
  for (int i = 0; i < 3; ++i)
    world.get(session_a, orders);
  const auto gets = world.run().gets;
  ASSERT_EQ(gets.size(), 3u);
  EXPECT_EQ(gets[0].handout->ordinal, Ordinal(0));
  EXPECT_EQ(gets[1].handout->ordinal, Ordinal(3000));
  EXPECT_EQ(gets[2].verdict, GetVerdict::empty);
}

TEST_F(KeyOrderTest, ANewLeaderPassesAStuckKeyInBoundedSteps) {
  start();
  publish(std::vector<std::uint64_t>(5000, 1));
  world.consume(session_a, 1, orders);
  run();
  fail_over();
  world.attach(session_a, {claim(consumer(1), {0})});
  publish({2});
  EXPECT_TRUE(world.poll(64).more);
  EXPECT_TRUE(world.last.handouts.empty() && world.last.needs.marks.empty());
  EXPECT_EQ(run(), Ordinals{5000});
}

TEST_F(KeyOrderTest, AFailoverDoesNotFlagMessagesThatWaitedForTheirKey) {
  start();
  publish({1, 1, 1, 1, 2});
  world.consume(session_a, 1, orders);
  EXPECT_EQ(run(), (Ordinals{0, 4}));
  fail_over();
  world.attach(session_a, {claim(consumer(1, 1))});
  for (std::uint64_t ordinal = 0; ordinal < 5; ++ordinal) {
    ASSERT_EQ(run(), Ordinals{ordinal});
    EXPECT_EQ(latest[ordinal].redelivered, ordinal == 0 || ordinal == 4) << ordinal;
    settle(ordinal);
  }
}

TEST_F(KeyOrderTest, AnUnreachableConsumerKeepsItsKeyForTheDisconnectedTimeout) {
  start({.disconnected_timeout_ms = 10'000});
  publish({1, 1});
  world.consume(session_a, 1, orders);
  run();
  fail_over();
  world.attach(session_b, {claim(consumer(2))});
  publish({1, 2});
  world.pass(2000);
  EXPECT_EQ(run(), Ordinals{3});
  world.pass(8000);
  EXPECT_EQ(run(), Ordinals{0});
}

TEST_F(KeyOrderTest, AClaimedMessageKeepsItsKeyUnderTheNewLeader) {
  start();
  publish({1, 1});
  world.consume(session_a, 1, orders);
  run();
  fail_over();
  world.attach(session_a, {claim(consumer(1), {0})});
  EXPECT_EQ(run(), Ordinals{});
  acknowledge_renewed();
  EXPECT_EQ(run(), Ordinals{1});
}

TEST_F(KeyOrderTest, MaxLengthDropsTheOldestWaitingMessagesWhileAConsumerIsIdle) {
  start({.max_length = 2});
  world.consume(session_a, 1, orders);
  publish({1, 1, 1, 1, 1, 2});
  EXPECT_EQ(run(), (Ordinals{0, 5}));
  EXPECT_EQ(world.dispatcher.counts(orders).ready, 2u);
  settle(0);
  EXPECT_EQ(run(), Ordinals{3});
}

TEST_F(KeyOrderTest, MessagesExpireBehindAHeldOne) {
  start({.message_ttl_ms = 1000});
  world.consume(session_a, 1, orders);
  publish({1, 1, 1});
  run();
  world.pass(600);
  publish({1});
  run();
  world.pass(600);
  run();
  EXPECT_EQ(world.dispatcher.counts(orders).ready, 1u);
  settle(0);
  EXPECT_EQ(run(), Ordinals{3});
}

TEST_F(KeyOrderTest, APurgeLeavesTheKeyWithItsHeldMessage) {
  start();
  publish({1, 1, 2, 2});
  world.consume(session_a, 1, orders);
  run();
  settle(2, SettleKind::requeue_nack);
  world.machine.purge(orders, world.dispatcher.resolve_purge(session_a, orders), world.effects);
  world.applied();
  publish({1, 2});
  EXPECT_EQ(run(), Ordinals{5});
  settle(0);
  EXPECT_EQ(run(), Ordinals{4});
}

TEST_F(KeyOrderTest, AMessageThatWaitsForItsKeyHasAnAge) {
  start();
  publish({1, 1});
  world.consume(session_a, 1, orders);
  run();
  world.pass(5000);
  EXPECT_EQ(world.dispatcher.ages(orders, world.now).ready_ms, 5000u);
}

TEST_F(KeyOrderTest, ADrainEndsWhenAllMessagesWaitForTheirKeys) {
  start();
  publish({1, 1});
  world.consume(session_a, 1, orders);
  run();
  const auto status = world.dispatcher.check_link(session_a, ConsumerNumber(1), true).status;
  ASSERT_TRUE(status);
  EXPECT_TRUE(status->at_end);
}

TEST_F(KeyOrderTest, DelayedPreparedAndStagedMessagesKeepTheirKeysInASnapshot) {
  start();
  const OneKey headers({0, 1});
  world.publish(orders, 1, {}, {}, 100, {0, 1});
  Preparation preparation{.id = {1, 1}, .timeout_ms = 60'000, .step = PrepareStep::prepare};
  publish_prepared(world, orders, preparation, {.size = 1, .headers = &headers});
  TransactionWork work;
  work.add({.message = {world.begin_entry(), Slot(0)},
            .size = 1,
            .queues = {&orders, 1},
            .headers = &headers},
           world.machine);
  TransactionStep step{{}, TransactionAction::prepare, {session_a, 10, 1}, GroupId(1), 1};
  ASSERT_EQ(world.machine.transact(step, work, world.effects).code, OutcomeCode::ok);
  world.applied();

  fail_over();
  world.pass(100);
  preparation.step = PrepareStep::commit;
  publish_prepared(world, orders, preparation);
  step.action = TransactionAction::commit;
  world.machine.transact(step, {}, world.effects);
  world.applied();
  const QueueRecord& record = *world.machine.find(orders);
  ASSERT_EQ(record.messages.size(), 3u);
  for (Ordinal ordinal; ordinal.value < 3; ++ordinal)
    EXPECT_EQ(record.messages.top().messages.key_of(ordinal), OrderKey(1));
  EXPECT_TRUE(record.aside_keys->empty());
}

class KeyOwnersTest : public KeyOrderTest {
 protected:
  static constexpr std::uint64_t key_count = 30;

  // Delivers and settles one message of each key. Returns the consumer of each.
  std::map<std::uint64_t, ConsumerNumber> round() {
    std::vector<std::uint64_t> keys;
    for (std::uint64_t key = 1; key <= key_count; ++key)
      keys.push_back(key);
    publish(keys);
    std::map<std::uint64_t, ConsumerNumber> consumers;
    for (const std::uint64_t ordinal : run()) {
      consumers[ordinal % key_count] = latest[ordinal].consumer;
      settle(ordinal);
    }
    return consumers;
  }
  void start_with_two_consumers() {
    start();
    world.dispatcher.add_consumer(session_a, consumer(1, 0, true));
    world.dispatcher.add_consumer(session_b, consumer(2, 0, true));
    first = round();
    ASSERT_EQ(first.size(), key_count);
    ASSERT_GT(keys_of(1), 0u);
    ASSERT_GT(keys_of(2), 0u);
  }
  std::size_t keys_of(std::uint64_t number) const {
    return static_cast<std::size_t>(
        std::ranges::count_if(first, [&](const auto& one) { return one.second.value == number; }));
  }

  std::map<std::uint64_t, ConsumerNumber> first;
};

TEST_F(KeyOwnersTest, KeysStayWithTheirConsumersWhenOthersJoin) {
  start_with_two_consumers();
  world.dispatcher.add_consumer(session_a, consumer(3, 0, true));
  world.consume(session_a, 4, orders);
  EXPECT_EQ(round(), first);
}

TEST_F(KeyOwnersTest, ANewLeaderChoosesTheSameConsumers) {
  start_with_two_consumers();
  fail_over();
  world.attach(session_b, {claim(consumer(2, 0, true))});
  world.attach(session_a, {claim(consumer(1, 0, true))});
  EXPECT_EQ(round(), first);
}

TEST_F(KeyOwnersTest, KeysWaitForAnOwnerWithoutCreditUntilItHasSomeOrLeaves) {
  start_with_two_consumers();
  world.dispatcher.set_delivery_limit(session_a, ConsumerNumber(1), 0);
  EXPECT_EQ(round().size(), keys_of(2));
  world.dispatcher.set_delivery_limit(session_a, ConsumerNumber(1), keys_of(1) + 1);
  EXPECT_EQ(run().size(), 1u);
  world.dispatcher.cancel_consumer(session_a, ConsumerNumber(1), world.now);
  EXPECT_EQ(run().size(), keys_of(1) - 1);
}

}  // namespace
}  // namespace warren::queue
