// How a session holds messages for a host that it cannot reach.
#include "broker/queue_group/session/held_commands.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/broker/queue_group/session/lost_host_fixture.h"

namespace warren::queue_group {
namespace {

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
  EXPECT_EQ(front.outcomes[0].outcome, held_outcome);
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

TEST_F(LostHostTest, HeldMessagesTakeNobodysRoomAndAllArrive) {
  config.undecided_floor = 1000;
  config.publish_room = std::make_shared<PublishRoom>(500);
  meet();
  lose();
  publish_many(queue, 100);
  EXPECT_EQ(config.publish_room->bytes, 0u);
  EXPECT_EQ(confirmed(), 101u);
  EXPECT_EQ(catalog_commands, 1u);

  come_back();
  EXPECT_EQ(ready(queue), 101u);
  EXPECT_TRUE(client->idle());
  EXPECT_EQ(config.publish_room->bytes, 0u);
  EXPECT_EQ(config.held_room->bytes, 0u);
  EXPECT_EQ(marks(), 0u);
  end_holder();
  EXPECT_TRUE(exists(queue));
}

TEST_F(LostHostTest, NothingIsConfirmedBeforeItsQueueIsMarked) {
  meet();
  const QueueId second = declare();
  lose();
  has_quorum = false;
  publish(*client, second, now);
  wait(*client, 1s);
  EXPECT_EQ(confirmed(), 1u);
  has_quorum = true;
  wait(*client, 2s);
  EXPECT_EQ(confirmed(), 2u);
}

TEST_F(LostHostTest, TheHoldersEndDeletesOnlyTheQueuesThatItHeldMessagesFor) {
  meet();
  const QueueId served = declare(), in_a_batch = declare();
  publish(*client, served, now);
  settle(*client, front);
  publish(*client, in_a_batch, now);
  turn(*client);
  lose();
  ASSERT_EQ(confirmed(), 3u);
  fixture.run(catalog::RegisterNode{"node1", NodeId(1), DiskId(1), ""});
  EXPECT_FALSE(exists(queue));
  EXPECT_FALSE(exists(in_a_batch));
  EXPECT_TRUE(exists(served));
  EXPECT_EQ(marks(), 0u);
}

TEST_F(LostHostTest, TheHostsEndRemovesTheMarks) {
  meet();
  lose();
  ASSERT_EQ(marks(), 1u);
  fixture.run(catalog::NodeDead{NodeId(2), life});
  EXPECT_EQ(marks(), 0u);
}

TEST_F(LostHostTest, AMarkThatArrivesAfterTheHostsEndIsRemoved) {
  meet();
  client->held().add({&queue, 1});
  const auto late = recorder->turn(client->held(), false, *fixture.snapshot(), now);
  fixture.run(catalog::NodeDead{NodeId(2), life});
  fixture.run(late.commands.at(0));
  fixture.run(recorder->on_host_gone().value());
  EXPECT_EQ(marks(), 0u);
}

TEST_F(LostHostTest, AWideFanoutIsMarkedInPieces) {
  meet();
  lose();
  Publish wide;
  for (int i = 0; i < 1100; ++i)
    wide.queues.push_back(declare());
  client->submit({ClientCommand(wide)}, now);
  turn(*client);
  EXPECT_EQ(confirmed(), 2u);
  EXPECT_EQ(marks(), 2u);
  end_holder();
  for (const QueueId one : wide.queues)
    ASSERT_FALSE(exists(one));
}

TEST_F(LostHostTest, BelowLevel6MessagesAreHeldWithoutMarks) {
  level = catalog::Level(5);
  meet();
  lose();
  EXPECT_EQ(confirmed(), 1u);
  EXPECT_EQ(catalog_commands, 0u);
  fixture.run(catalog::RaiseLevel{catalog::held_marks_level});
  turn(*client);
  EXPECT_EQ(marks(), 1u);
}

TEST_F(LostHostTest, AnOverflowDeletesTheQueueThatTakesTheMost) {
  config.held_bytes = 20'000;
  meet();
  const QueueId flooded = declare();
  lose();
  for (int i = 0; i < 5; ++i) {
    publish_many(flooded, 40);
    publish_many(queue, 1);
    EXPECT_LE(config.held_room->bytes, config.held_bytes);
  }
  EXPECT_EQ(confirmed(), 206u);
  EXPECT_FALSE(exists(flooded));

  come_back();
  EXPECT_TRUE(exists(queue));
  EXPECT_EQ(ready(queue), 6u);
  EXPECT_EQ(group->replica().state().machine().find(flooded), nullptr);
  EXPECT_TRUE(client->idle());
  EXPECT_EQ(marks(), 0u);
}

TEST_F(LostHostTest, AQueueThatHasLostAMessageStaysMarkedUntilItIsDeleted) {
  config.held_bytes = 20'000;
  meet();
  lose();
  has_quorum = false;
  publish_many(queue, 100);
  come_back();
  publish_many(queue, 1);
  settle(*client, front);
  EXPECT_EQ(group->replica().state().machine().find(queue), nullptr);
  ASSERT_TRUE(exists(queue));
  end_holder();
  EXPECT_FALSE(exists(queue));
}

TEST_F(LostHostTest, AnotherHostsFloodLeavesAnEqualShare) {
  config.held_bytes = 40'000;
  config.held_room->bytes = 40'000;
  config.held_room->sessions = 1;
  meet();
  lose();
  publish_many(queue, 10);
  EXPECT_TRUE(exists(queue));
  publish_many(queue, 50);
  EXPECT_FALSE(exists(queue));
}

TEST_F(LostHostTest, AQueueThatRefusesAHeldMessageIsDeleted) {
  meet();
  const QueueId full = declare_limited_later("1"), roomy = declare_limited_later("9");
  lose();
  Publish to_all;
  to_all.origin.tag = first_confirmed_tag;
  to_all.queues = {queue, full, roomy};
  client->submit({to_all, to_all}, now);
  turn(*client);
  come_back();
  EXPECT_FALSE(exists(full));
  EXPECT_TRUE(exists(queue) && exists(roomy));
}

TEST_F(LostHostTest, AQueueMayRefuseAHeldMessageThatNobodyWasPromised) {
  meet();
  const QueueId full = declare_limited("1");
  lose();
  Publish unconfirmed = naming(full, {}, 0);
  unconfirmed.origin.tag = first_confirmed_tag - 1;
  client->submit({unconfirmed, unconfirmed, naming(full, {}, 0)}, now);
  turn(*client);
  EXPECT_EQ(confirmed(), 4u);
  come_back();
  EXPECT_TRUE(exists(full));
  EXPECT_EQ(ready(full), 1u);
  EXPECT_EQ(marks(), 0u);
}

TEST_F(LostHostTest, AFullQueueMayMissAHeldWill) {
  meet();
  const QueueId full = declare_limited("0");
  lose();
  Publish will = naming(full, {}, 0);
  will.origin.tag = 1;
  TransactionStep last = step(TransactionAction::prepare, 1);
  last.items = 1;
  last.skips_full = last.skips_unreachable = true;
  client->submit_whole({TransactionStep(), will, last}, now);
  turn(*client);
  EXPECT_EQ(confirmed(), 2u);
  commit(1);
  come_back();
  EXPECT_TRUE(exists(full));
  EXPECT_EQ(marks(), 0u);
}

TEST_F(LostHostTest, ALargeDeadLetterNeitherMarksNorEndsAQueue) {
  config.held_bytes = 20'000;
  meet();
  const QueueId target = declare();
  const Bytes body = Bytes::copy_of(std::string(30'000, 'x'));
  const Part part{.upload = upload_of(1, 1),
                  .octets = {.owner = body.owner(), .body = body.view(), .dead_letter = true},
                  .queues = {target}};
  Publish letter = naming(target, part.upload, 2 * body.size());
  letter.content.dead_letter = true;
  client->submit({part}, now);
  turn(*client);
  lose();
  client->submit({part, letter}, now);
  wait(*client, 300ms);
  EXPECT_EQ(confirmed(), 1u);
  EXPECT_EQ(client->held().queues(), std::vector{queue});
  come_back();
  EXPECT_TRUE(exists(queue) && exists(target));
  EXPECT_EQ(ready(target), 1u);
}

// Each round moves all the commands that are left.
TEST_F(LostHostTest, ManyHeldMessagesAreSentInFewRounds) {
  config.batch_bytes = config.undecided_bytes = 640;
  meet();
  lose();
  client->submit(std::vector<ClientCommand>(10'000, naming(queue, {}, 0)), now);
  come_back();
  EXPECT_LT(ready(queue), 10'000u) << "not all at once";
  for (int i = 0; i < 20; ++i)
    settle(*client, front);
  EXPECT_EQ(ready(queue), 10'001u);
  EXPECT_TRUE(client->idle());
}

TEST_F(LostHostTest, ALargeBodyIsHeldWhole) {
  meet();
  lose();
  const UploadId upload = upload_of(1, 1);
  part(*client, upload, queue);
  part(*client, upload, queue);
  publish(*client, queue, now, upload, 1200);
  turn(*client);
  EXPECT_EQ(confirmed(), 4u);
  come_back();
  EXPECT_EQ(ready(queue), 2u);
}

TEST_F(LostHostTest, TheSentPartsOfADroppedBodyDoNotSpoilTheNextOne) {
  config.held_bytes = 20'000;
  meet();
  const QueueId flooded = declare();
  const UploadId upload = upload_of(1, 1);
  part(*client, upload, flooded);
  settle(*client, front);
  lose();
  for (int i = 0; i < 40; ++i) {
    part(*client, upload, flooded);
    turn(*client);
  }
  publish(*client, flooded, now, upload, std::uint64_t{41} * 600);
  part(*client, upload, queue);
  publish(*client, queue, now, upload, 600);
  come_back();
  EXPECT_FALSE(exists(flooded));
  EXPECT_TRUE(exists(queue));
  EXPECT_EQ(ready(queue), 2u);
  EXPECT_EQ(group->replica().state().machine().large_bodies().upload_count(), 0u);
}

// The parts may have been lost with an earlier incarnation of the publisher's node.
TEST_F(LostHostTest, APublishWithoutItsPartsIsNotConfirmed) {
  meet();
  publish(*client, queue, now, upload_of(1, 1), 600);
  settle(*client, front);
  ASSERT_EQ(front.outcomes.size(), 1u);
  EXPECT_EQ(front.outcomes[0].outcome.code, OutcomeCode::rejected);
}

TEST_F(LostHostTest, AHeldTransactionStaysMarkedAndPreparedUntilItsCommit) {
  meet();
  const QueueId second = declare();
  lose();
  prepare(1, {second});
  come_back();
  now += 60s;
  settle(*client, front);
  EXPECT_EQ(overdue, 0u);
  EXPECT_EQ(marks(), 1u);
  commit(1);
  settle(*client, front);
  EXPECT_EQ(ready(second), 1u);
  EXPECT_EQ(marks(), 0u);
}

TEST_F(LostHostTest, TransactionsContinueWithoutAQueueThatHasOverflowed) {
  config.held_bytes = 40'000;
  meet();
  const QueueId flooded = declare();
  lose();
  prepare(1, {flooded, queue});
  commit(1);
  for (std::uint64_t number = 2; exists(flooded) && number < 100; ++number) {
    prepare(number, {flooded});
    commit(number);
  }
  EXPECT_FALSE(exists(flooded));
  EXPECT_LT(config.held_room->bytes, 5000u);
  come_back();
  EXPECT_TRUE(exists(queue));
  EXPECT_EQ(ready(queue), 2u);
  EXPECT_EQ(marks(), 0u);
}

TEST_F(LostHostTest, ARefusedTransactionDeletesAllItsQueues) {
  meet();
  const QueueId full = declare_limited_later("0"), other = declare();
  lose();
  prepare(1, {full, other});
  commit(1);
  come_back();
  EXPECT_FALSE(exists(full) || exists(other));
  EXPECT_TRUE(exists(queue));
}

TEST_F(LostHostTest, AnMqttCommitThatTheHostMissesIsHeldLikeAMessage) {
  meet();
  prepare(1, {queue}, true);
  settle(*client, front);
  front.outcomes.clear();
  client->disconnect(NodeId());
  commit(1);
  wait(*client, 300ms);
  ASSERT_EQ(front.outcomes.size(), 1u);
  EXPECT_EQ(front.outcomes[0].outcome, held_outcome);
  end_holder();
  EXPECT_FALSE(exists(queue));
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
  const auto commit = [this] {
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
    turn(*client);
    EXPECT_EQ(front.outcomes.size(), tries);
  }
  settle(*client, front);
  EXPECT_EQ(ready(queue), 4u);
}

}  // namespace
}  // namespace warren::queue_group
