#include "broker/queue_group/local_group.h"

#include <gtest/gtest.h>

#include <utility>
#include <vector>

#include "tests/unit/broker/queue_group/local_group_fixture.h"

namespace warren::queue_group {
namespace {

TEST_F(LocalGroupTest, ADelayedMessageInFlightPreventsTheDeletionOfAnUnusedQueue) {
  be_born();
  Told front;
  const auto client = client_of(front, life);
  const QueueId queue = declare();
  client->connect(now);
  Publish delayed = naming(queue, {}, 0);
  delayed.delay_ms = 60'000;
  const auto is_sealed_by = [&](std::vector<ClientCommand> commands) {
    client->submit(std::move(commands), now);
    settle(*client, front);
    return group->replica().state().machine().find(queue)->sealed;
  };
  EXPECT_FALSE(
      is_sealed_by({delayed, Seal{.queue = queue, .if_unused = true, .if_no_delayed = true}}));
  EXPECT_TRUE(is_sealed_by({Seal{.queue = queue, .if_unused = true}})) << "as a client asks";
}

TEST_F(LocalGroupTest, DeletedQueuesDoNotWaitForASnapshot) {
  be_born();
  Told front;
  const auto client = client_of(front, life);
  const QueueId queue = declare();
  client->connect(now);
  publish(*client, queue, now);
  settle(*client, front);
  ASSERT_EQ(ready(queue), 1u);

  fixture.run(catalog::DeleteQueue{queue});
  catalog::Effects effects;
  effects.queues_gone.push_back({queue, group->id()});
  group->replica().leader()->reconciler().on_catalog(fixture.snapshot(), effects);
  settle(*client, front);
  EXPECT_TRUE(group->replica().state().machine().queues().changed().empty());
}

// The client's catalog does not know the new life yet: its session must not begin there with the
// numbers of the old one, or the next client of that life would never be let in.
TEST_F(LocalGroupTest, ClientOfAFormerLifeIsTurnedAwayAndTheNextOneIsLetIn) {
  be_born();
  Told front;
  auto old = client_of(front, life);
  QueueId queue = declare();
  old->connect(now);
  publish(*old, queue, now);
  settle(*old, front);
  ASSERT_EQ(front.outcomes.size(), 1u);
  EXPECT_EQ(front.outcomes[0].outcome.code, OutcomeCode::ok);

  be_born();
  old->disconnect(NodeId());
  publish(*old, queue, now);
  old->connect(now);
  settle(*old, front);
  EXPECT_EQ(front.outcomes.size(), 1u);
  EXPECT_EQ(front.seeks, 1);
  old->abandon(true);
  settle(*old, front);
  EXPECT_EQ(front.ended, 1);
  ASSERT_EQ(front.outcomes.size(), 2u);
  EXPECT_EQ(front.outcomes[1].outcome.code, OutcomeCode::queue_gone);
  EXPECT_TRUE(old->idle());

  Told again;
  auto next = client_of(again, life);
  next->connect(now);
  publish(*next, declare(), now);
  settle(*next, again);
  ASSERT_EQ(again.outcomes.size(), 1u);
  EXPECT_EQ(again.outcomes[0].outcome.code, OutcomeCode::ok);
}

TEST_F(LocalGroupTest, ItsConsumersAreServed) {
  be_born();
  Told front;
  auto client = client_of(front, life);
  client->connect(now);
  Consumer consumer;
  consumer.number = ConsumerNumber(1);
  consumer.queue = declare();
  client->set_catalog_index(fixture.index());
  client->ask(Consume{consumer}, [](Result<ConsumerNumber> said) { EXPECT_TRUE(said); }, now);
  publish(*client, consumer.queue, now);
  settle(*client, front);
  EXPECT_EQ(front.deliveries.size(), 1u);
}

TEST_F(LocalGroupTest, ClientOfTheNextLifeIsToldToComeBack) {
  be_born();
  Told front;
  auto client = client_of(front, life.next());
  client->connect(now);
  settle(*client, front);
  EXPECT_EQ(front.seeks, 1);
  EXPECT_EQ(front.ended, 0);
}

}  // namespace
}  // namespace warren::queue_group
