// A QueueSession of node 1 and the local group of node 2, which is born again meanwhile.
#include "broker/queue_group/local_group.h"

#include <gtest/gtest.h>

#include <deque>
#include <variant>

#include "broker/base/bytes.h"
#include "tests/support/catalog_fixture.h"
#include "tests/unit/broker/queue_group/program.h"

namespace warren::queue_group {
namespace {

using namespace queue;
using namespace std::chrono_literals;

class LocalGroupTest : public ::testing::Test {
 protected:
  void be_born() {
    life = fixture.run(catalog::RegisterNode{"node2", NodeId(2), DiskId(2), ""}).incarnation;
    setting.catalog = fixture.snapshot();
    const auto send = [this](GroupId, session::ToClient one) { sent.push_back(std::move(one)); };
    group = std::make_unique<LocalGroup>(SessionId{NodeId(2), life}, send, setting,
                                         raft_group::Now{now, Stamp(1)});
  }
  std::unique_ptr<Program> client_of(Told& front, Incarnation host) {
    SessionId session{NodeId(1), fixture.incarnation()};
    return std::make_unique<Program>(session, config, front, host);
  }
  QueueId declare() {
    catalog::DeclareQueue declare;
    declare.vhost = "/";
    declare.name = "q" + std::to_string(fixture.index().value);
    declare.node = NodeId(2);
    declare.incarnation = life;
    QueueId queue = fixture.run(declare).queue;
    group->replica().leader()->reconciler().on_catalog(fixture.snapshot(), {});
    return queue;
  }
  static Publish naming(QueueId queue, UploadId upload, std::uint64_t octets) {
    Publish p;
    p.queues.push_back(queue);
    p.upload = upload;
    p.upload_octets = octets;
    return p;
  }
  static void publish(Program& client, QueueId queue, BootTime now, UploadId upload = {},
                      std::uint64_t octets = 0) {
    client.submit({ClientCommand(naming(queue, upload, octets))}, now);
  }
  void part(Program& client, UploadId upload) const {
    const Bytes octets = Bytes::copy_of(std::string(600, 'x'));
    Part part;
    part.upload = upload;
    part.octets.owner = octets.owner();
    part.octets.body = octets.view();
    client.submit({ClientCommand(part)}, now);
  }
  // Time passes for the client alone, in its usual steps.
  void wait(Program& client, Milliseconds time) {
    for (const BootTime end = now + BootTime(time); now < end;) {
      now += 50ms;
      client.turn(now);
    }
  }
  std::size_t ready(QueueId queue) const {
    return group->replica().state().machine().find(queue)->messages.size();
  }
  void settle(Program& client, Told& front) {
    for (int i = 0; i < 10; ++i) {
      client.turn(now);
      for (auto& message : std::exchange(front.to_host, {}))
        group->on_message(std::move(message), now);
      group->turn(now);
      for (CameFrom from : {CameFrom::log, CameFrom::disk}) {
        std::size_t left = 1u << 20;
        group->replica().leader()->deliver(from, now, left);
      }
      for (auto& message : std::exchange(sent, {}))
        client.on_message(std::move(message), now);
    }
  }

  BootTime now{1000s};
  CatalogFixture fixture;
  SessionConfig config;
  std::deque<session::ToClient> sent;
  LeaderSetting setting{{}, [](GroupId, const Event&) {}};
  Incarnation life;
  std::unique_ptr<LocalGroup> group;
};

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

// A client of a host, which may be lost then: but for time nothing passes.
class LostHostTest : public LocalGroupTest {
 protected:
  void begin() {
    be_born();
    client = client_of(front, life);
    queue = declare();
  }
  void meet() {
    begin();
    client->connect(now);
    settle(*client, front);
  }
  void lose() {
    client->disconnect(NodeId());
    publish(*client, queue, now);
    wait(*client, 300ms);
  }

  Told front;
  std::unique_ptr<Program> client;
  QueueId queue;
};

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

TEST_F(LostHostTest, HostWithAnOldCatalogAcceptsPublishesToTheQueuesThatItKnows) {
  meet();
  const QueueId newer(fixture.index().value + 1);
  client->set_catalog_index(CatalogIndex(newer.value));
  publish(*client, queue, now);
  settle(*client, front);
  ASSERT_EQ(front.outcomes.size(), 1u);
  EXPECT_EQ(ready(queue), 1u);

  publish(*client, newer, now);
  settle(*client, front);
  EXPECT_EQ(front.outcomes.size(), 1u);
  ASSERT_EQ(declare(), newer);
  settle(*client, front);
  ASSERT_EQ(front.outcomes.size(), 2u);
  EXPECT_EQ(ready(newer), 1u);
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

// Nor is anything lost if the host was only out of reach.
TEST_F(LostHostTest, PublishersDoNotWaitForAHostWithoutAPath) {
  meet();
  client->disconnect(NodeId());
  wait(*client, 5s);
  publish(*client, queue, now);
  wait(*client, 200ms);
  EXPECT_EQ(front.outcomes.size(), 0u);
  wait(*client, 100ms);
  ASSERT_EQ(front.outcomes.size(), 1u);
  EXPECT_EQ(front.outcomes[0].outcome.code, OutcomeCode::queue_gone);
  publish(*client, queue, now);
  int closed = 0;
  client->close(1, [&] { ++closed; }, now);
  client->turn(now);
  EXPECT_EQ(front.outcomes.size(), 2u);
  EXPECT_EQ(closed, 1);

  client->connect(now);
  settle(*client, front);
  EXPECT_EQ(ready(queue), 2u);
  EXPECT_EQ(front.outcomes.size(), 2u);
  EXPECT_TRUE(client->idle());
}

TEST_F(LostHostTest, PublishersWaitLongerForAHostThatIsSilent) {
  meet();
  publish(*client, queue, now);
  wait(*client, 2400ms);
  EXPECT_EQ(front.outcomes.size(), 0u);
  wait(*client, 200ms);
  EXPECT_EQ(front.outcomes.size(), 1u);
}

// What was said meanwhile is still to be read.
TEST_F(LostHostTest, ANodeThatHungDoesNotTakeOthersForLost) {
  meet();
  publish(*client, queue, now);
  client->turn(now);
  now += 10s;
  client->turn(now);
  EXPECT_EQ(front.outcomes.size(), 0u);
}

TEST_F(LostHostTest, WhatIsHeldForALostHostIsBoundedAndTakesNobodysRoom) {
  config.undecided_floor = 1000;
  config.publish_room = std::make_shared<PublishRoom>(500);
  meet();
  lose();
  EXPECT_EQ(config.publish_room->bytes, 0u);
  for (int i = 0; i < 100; ++i) {
    EXPECT_TRUE(client->writable());
    publish(*client, queue, now);
  }
  client->turn(now);
  EXPECT_EQ(front.outcomes.size(), 101u);

  client->connect(now);
  settle(*client, front);
  EXPECT_GT(ready(queue), 10u);
  EXPECT_LT(ready(queue), 20u);
  EXPECT_TRUE(client->idle());
  EXPECT_EQ(config.publish_room->bytes, 0u);
}

TEST_F(LostHostTest, OfATransactionALostHostGetsAllOrNothing) {
  config.undecided_floor = 1000;
  meet();
  lose();
  Publish one;
  one.queues.push_back(queue);
  for (int i = 0; i < 2; ++i)
    client->submit_whole(std::vector<ClientCommand>(30, one), now);
  client->turn(now);
  EXPECT_EQ(front.outcomes.size(), 61u);
  client->connect(now);
  settle(*client, front);
  EXPECT_EQ(ready(queue), 31u);
}

// Nor its last ones: not even if it is back before they come. Nobody is nacked for it, for all
// others have the message.
TEST_F(LostHostTest, OfALargeBodyALostHostGetsAllPartsOrNone) {
  config.undecided_floor = 1000;
  meet();
  lose();
  const UploadId whole = upload_of(1, 1), broken = upload_of(1, 2);
  part(*client, whole);
  publish(*client, queue, now, whole, 600);
  part(*client, broken);
  part(*client, broken);
  client->turn(now);
  EXPECT_EQ(front.outcomes.size(), 5u);
  client->connect(now);
  settle(*client, front);
  EXPECT_EQ(ready(queue), 2u);
  EXPECT_EQ(group->replica().state().machine().large_bodies().upload_count(), 0u);

  part(*client, broken);
  publish(*client, queue, now, broken, 1800);
  client->submit_whole({ClientCommand(naming(queue, upload_of(1, 3), 600))}, now);
  settle(*client, front);
  ASSERT_EQ(front.outcomes.size(), 8u);
  for (const CommandOutcome& told : front.outcomes)
    EXPECT_NE(told.outcome.code, OutcomeCode::rejected);
  EXPECT_EQ(ready(queue), 2u);
  EXPECT_EQ(group->replica().state().machine().large_bodies().upload_count(), 0u);
  EXPECT_TRUE(client->idle());
}

TEST_F(LostHostTest, NobodyIsAnsweredForANewHostBeforeItHasAnswered) {
  begin();
  publish(*client, queue, now);
  client->connect(now);
  client->turn(now);
  EXPECT_EQ(front.outcomes.size(), 0u);
  settle(*client, front);
  ASSERT_EQ(front.outcomes.size(), 1u);
  EXPECT_EQ(front.outcomes[0].outcome.code, OutcomeCode::ok);
}

// Only who has it can confirm that.
TEST_F(LostHostTest, ALostHostCommitsNoPreparedMessage) {
  begin();
  const auto commit = [&] {
    Publish p = naming(queue, {}, 0);
    p.preparation.step = PrepareStep::commit;
    client->submit({ClientCommand(p)}, now);
    client->turn(now);
  };
  commit();
  wait(*client, 300ms);
  commit();
  client->abandon(true);
  commit();
  ASSERT_EQ(front.outcomes.size(), 3u);
  for (const CommandOutcome& told : front.outcomes)
    EXPECT_EQ(told.outcome.code, OutcomeCode::not_prepared);
}

// A path to a host that hangs is none.
TEST_F(LostHostTest, AHostIsBackWhenItAnswers) {
  begin();
  publish(*client, queue, now);
  wait(*client, 300ms);
  EXPECT_EQ(front.outcomes.size(), 1u);
  for (std::size_t tries = 2; tries < 5; ++tries) {
    client->connect(now);
    wait(*client, 500ms);
    publish(*client, queue, now);
    client->turn(now);
    EXPECT_EQ(front.outcomes.size(), tries);
  }
  settle(*client, front);
  EXPECT_EQ(ready(queue), 4u);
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
