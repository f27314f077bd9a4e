#include "tests/unit/broker/queue_group/link_fixture.h"

namespace warren::queue_group {
namespace {

TEST_F(Link, PublishIsConfirmedConsumedAndAcked) {
  publish("hello", 7);
  settle();
  ASSERT_EQ(outcomes.size(), 1u);
  EXPECT_EQ(outcomes[0].origin.tag, 7u);
  EXPECT_EQ(outcomes[0].outcome.code, OutcomeCode::ok);
  consume(10);
  ASSERT_TRUE(consumed && *consumed);
  ASSERT_EQ(deliveries.size(), 1u);
  EXPECT_EQ(deliveries[0].content.body, "hello");
  EXPECT_FALSE(deliveries[0].redelivered);
  ack(deliveries[0]);
  settle();
  EXPECT_EQ(unsettled(), 0u);
  EXPECT_TRUE(leader.host->dispatcher().broken_invariant().empty());
}

TEST_F(Link, ConsumerThatWaitsGetsMessagesInOrder) {
  consume(0);
  for (int i = 0; i < 100; ++i)
    publish(std::to_string(i));
  settle();
  ASSERT_EQ(deliveries.size(), 100u);
  for (int i = 0; i < 100; ++i)
    EXPECT_EQ(deliveries[i].content.body, std::to_string(i));
}

TEST_F(Link, WhatTwoChannelsAreHandedInTurnComesToEachAtOnce) {
  consume(0, {}, 1);
  consume(0, {}, 2);
  for (int i = 0; i < 10; ++i)
    publish(std::to_string(i));
  settle();
  EXPECT_EQ(deliveries.size(), 10u);
  EXPECT_EQ(channels, (std::vector<std::uint64_t>{1, 2}));
}

// Guarantee 1: its successor may have settled what it still takes for ready.
TEST_F(Link, ALeaderThatIsCutOffHandsOutNothingUntilAMajorityAnswers) {
  consume(0);
  leader.cut_off = true;
  now += 999ms;
  publish("in time");
  settle();
  EXPECT_EQ(deliveries.size(), 1u);
  now += 1ms;
  publish("too late");
  settle();
  EXPECT_EQ(deliveries.size(), 1u);
  leader.cut_off = false;
  settle();
  EXPECT_EQ(deliveries.size(), 2u);
}

TEST_F(Link, ASleepingLeaderWakesForInput) {
  consume(0);
  leader.host->sleep(now);
  publish("wakes it");
  settle();
  EXPECT_EQ(deliveries.size(), 1u);
}

TEST_F(Link, ASleepingLeaderWakesAtItsDeadline) {
  consume(0);
  publish("delayed", 0, 500);
  settle();
  leader.host->sleep(now);
  settle();
  EXPECT_TRUE(deliveries.empty());
  now += 501ms;
  settle();
  EXPECT_EQ(deliveries.size(), 1u);
}

// The answer to a heartbeat is no input, so it could not wake the leader.
TEST_F(Link, ALeaderThatIsCutOffDoesNotSleep) {
  consume(0);
  leader.cut_off = true;
  now += 1000ms;
  publish("held back");
  settle();
  leader.host->sleep(now);
  EXPECT_TRUE(deliveries.empty());
  leader.cut_off = false;
  settle();
  EXPECT_EQ(deliveries.size(), 1u);
}

// Full when it was asked, and no more by its next turn: whoever waits is told all the same.
TEST_F(Link, WritableIsToldThoughTheRoomCameWithinTheTurn) {
  const std::string large(5u << 20, 'x');
  publish(large);
  client.turn(now);
  while (!to_host.empty()) {
    leader.host->on_message(std::move(to_host.front()), now);
    to_host.pop_front();
  }
  leader.turn(now);
  publish(large);
  ASSERT_FALSE(client.writable());
  while (!leader.to_client.empty()) {
    client.on_message(std::move(leader.to_client.front()), now);
    leader.to_client.pop_front();
  }
  client.turn(now);
  EXPECT_TRUE(client.writable());
  EXPECT_EQ(writable, 1);
}

TEST_F(Link, HoldingsSurviveAChangeOfLeader) {
  consume(10);
  publish("kept");
  settle();
  ASSERT_EQ(deliveries.size(), 1u);
  leader.lead(Term(2), now);
  settle();
  EXPECT_EQ(seeks, 1);
  client.connect(now);
  settle();
  EXPECT_TRUE(refused.empty());
  EXPECT_EQ(deliveries.size(), 1u);  // not handed out again
  ack(deliveries[0]);                // by the checkout of the former leader
  settle();
  EXPECT_EQ(unsettled(), 0u);
  publish("next");
  settle();
  ASSERT_EQ(deliveries.size(), 2u);
  EXPECT_EQ(deliveries[1].content.body, "next");
}

TEST_F(Link, WhatWasSentIntoTheVoidIsSentAgain) {
  connected = false;
  publish("lost", 3);
  settle();
  to_host.clear();
  EXPECT_TRUE(outcomes.empty());
  connected = true;
  leader.lead(Term(2), now);
  client.connect(now);
  settle();
  ASSERT_EQ(outcomes.size(), 1u);
  EXPECT_EQ(unsettled(), 1u);
}

TEST_F(Link, AckOnItsWayAtAResetCountsOnce) {
  consume(1);
  publish("a");
  publish("b");
  settle();
  ASSERT_EQ(deliveries.size(), 1u);
  connected = false;
  ack(deliveries[0]);
  settle();
  to_host.clear();
  connected = true;
  leader.host->on_lost(NodeId(1), now);
  client.connect(now);
  settle();
  ASSERT_EQ(deliveries.size(), 2u);
  EXPECT_EQ(deliveries[1].content.body, "b");
  EXPECT_FALSE(deliveries[1].redelivered);
  EXPECT_EQ(unsettled(), 1u);
}

TEST_F(Link, AckMadeWhileTheNewLeaderIsAttachedToCounts) {
  consume(1);
  publish("a");
  settle();
  ASSERT_EQ(deliveries.size(), 1u);
  leader.lead(Term(2), now);
  settle();
  ack(deliveries[0]);  // waits: there is no stream
  client.connect(now);
  settle();
  EXPECT_EQ(unsettled(), 0u);
  EXPECT_EQ(leader.host->dispatcher().counts(q).unacknowledged, 0u);
}

TEST_F(Link, PublishThatNobodyDecidesTimesOutOnceAndItsTruthIsIgnored) {
  leader.refuse = true;
  publish("slow", 5);
  settle();
  now += 15s;
  settle();
  ASSERT_EQ(outcomes.size(), 1u);
  EXPECT_EQ(outcomes[0].outcome.code, OutcomeCode::timed_out);
  leader.refuse = false;
  settle();
  EXPECT_EQ(outcomes.size(), 1u);
  EXPECT_EQ(unsettled(), 1u);
}

TEST_F(Link, GetTakesOneAndTellsWhatIsLeft) {
  publish("1");
  publish("2");
  settle();
  std::optional<Result<GetReply>> got;
  client.ask(Get{{{1, 9}, q, false}}, [&](Result<GetReply> r) { got = std::move(r); }, now);
  settle();
  ASSERT_TRUE(got && *got && (*got)->delivery);
  EXPECT_EQ((*got)->delivery->content.body, "1");
  EXPECT_EQ((*got)->origin.tag, 9u);
  EXPECT_EQ((*got)->ready_left, 1u);
}

TEST_F(Link, RequestsWithoutALeaderAnswer541) {
  client.disconnect(NodeId());
  std::optional<Result<QueueCounts>> counts;
  client.ask(Count{q}, [&](Result<QueueCounts> r) { counts = r; }, now);
  settle();
  EXPECT_FALSE(counts);
  now += 15s;
  settle();
  ASSERT_TRUE(counts);
  EXPECT_EQ(counts->error().code, ReplyCode::internal_error);
}

TEST_F(Link, ClosingAChannelReturnsWhatItHeld) {
  consume(10);
  publish("x");
  settle();
  ASSERT_EQ(deliveries.size(), 1u);
  bool closed = false;
  client.close(1, [&] { closed = true; }, now);
  settle();
  EXPECT_TRUE(closed);
  EXPECT_EQ(unsettled(), 1u);
  EXPECT_TRUE(client.idle());
  consume(1);
  ASSERT_EQ(deliveries.size(), 2u);
  EXPECT_TRUE(deliveries[1].redelivered);
  EXPECT_EQ(deliveries[1].delivery_count, 1u);
}

TEST_F(Link, ClosingAChannelWaitsForWhatIsOnItsWayToIt) {
  consume(10);
  for (int i = 0; i < 5; ++i)
    publish("x");
  client.turn(now);
  while (!to_host.empty()) {
    leader.host->on_message(std::move(to_host.front()), now);
    to_host.pop_front();
  }
  leader.turn(now);
  ASSERT_EQ(leader.host->dispatcher().counts(q).unacknowledged, 5u);
  std::optional<std::uint64_t> ready;
  client.close(1, [&] { ready = leader.host->dispatcher().counts(q).ready; }, now);
  settle();
  EXPECT_EQ(ready, 5u);
  EXPECT_TRUE(client.idle());
}

// No leader answers: it is closed all the same, and the next one is told nothing of its consumers.
TEST_F(Link, ClosingAChannelWithoutALeaderEndsInTime) {
  consume(10);
  connected = false;
  bool closed = false;
  client.close(1, [&] { closed = true; }, now);
  settle();
  EXPECT_FALSE(closed);
  now += 15s;
  settle();
  EXPECT_TRUE(closed);
}

TEST_F(Link, WhoWaitsForDecisionsIsToldOnceTheyAreMade) {
  int told = 0;
  client.when_decided([&] { ++told; }, 5s, now);
  settle();
  EXPECT_EQ(told, 1) << "there was none";
  connected = false;
  client.disconnect(NodeId());
  publish("x");
  client.when_decided([&] { ++told; }, 5s, now);
  publish("y");
  settle();
  EXPECT_EQ(told, 1);
  connected = true;
  client.connect(now);
  settle();
  EXPECT_EQ(told, 2);
  EXPECT_TRUE(client.idle());

  connected = false;
  client.disconnect(NodeId());
  publish("z");
  client.when_decided([&] { ++told; }, 5s, now);
  now += 5s;
  settle();
  EXPECT_EQ(told, 3) << "in time, anyway";
}

TEST_F(Link, ConsumingAQueueThatIsGoneIs404) {
  q = QueueId(99999);
  consume(1);
  ASSERT_TRUE(consumed);
  EXPECT_EQ(consumed->error().code, ReplyCode::not_found);
  publish("nowhere");
  settle();
  ASSERT_EQ(outcomes.size(), 1u);
  EXPECT_EQ(outcomes[0].outcome.code, OutcomeCode::queue_gone);
}

TEST_F(Link, ConsumerThatIsCancelledBeforeItsAnswerWithoutAStreamIsNoMore) {
  client.disconnect(NodeId());
  ConsumerNumber number = consume(1);
  bool told = false;
  client.ask(Cancel{number}, [&] { told = true; }, now);
  settle();
  EXPECT_TRUE(told);
  client.connect(now);
  settle();
  EXPECT_TRUE(consumed);
  publish("m");
  settle();
  EXPECT_TRUE(deliveries.empty());
  EXPECT_EQ(leader.host->dispatcher().counts(q).consumers, 0u);
  EXPECT_TRUE(client.idle());
}

TEST_F(Link, SealCancelsConsumersAndTellsTheOwner) {
  consume(1);
  client.submit({ClientCommand(Seal{{1, 2}, q, false, false})}, now);
  settle();
  ASSERT_EQ(outcomes.size(), 1u);
  EXPECT_EQ(outcomes[0].outcome.code, OutcomeCode::ok);
  EXPECT_EQ(leader.sealed, std::vector<QueueId>{q});
  EXPECT_EQ(cancelled.size(), 1u);

  // Whoever was to delete it may be gone as well: the next leader tells it again.
  leader.lead(Term(2), now);
  settle();
  EXPECT_EQ(leader.sealed, (std::vector<QueueId>{q, q}));
}

TEST_F(Link, EndedIncarnationDecidesEverything) {
  consume(1);
  leader.refuse = true;
  publish("undecided");
  settle();
  leader.refuse = false;
  catalog::Effects effects;
  effects.incarnations_ended.push_back({NodeId(1), fixture.incarnation()});
  leader.host->reconciler().on_catalog(fixture.snapshot(), effects);
  settle();
  EXPECT_EQ(ended, 1);
  ASSERT_EQ(outcomes.size(), 1u);
  EXPECT_EQ(leader.host->streams(), 0u);
}

TEST_F(Link, CatalogThatCameAsASnapshotIsComparedWhole) {
  consume(1);
  publish("m");
  settle();
  fixture.run(catalog::NodeDead{NodeId(1), fixture.incarnation()});
  catalog::Effects effects;
  effects.unknown = true;
  leader.host->reconciler().on_catalog(fixture.snapshot(), effects);
  settle();
  EXPECT_EQ(ended, 1);
  EXPECT_EQ(leader.host->dispatcher().counts(q).unacknowledged, 0u);
}

TEST_F(Link, SessionThatIsMetAfterItsEndIsEnded) {
  fixture.run(catalog::NodeDead{NodeId(1), fixture.incarnation()});
  Leader late(fixture.snapshot());
  late.lead(Term(1), now);
  late.host->on_message(
      {{NodeId(1), fixture.incarnation()}, session::StreamEpoch(1), session::Open{}}, now);
  late.turn(now);
  EXPECT_TRUE(late.state.ledger().ended({NodeId(1), fixture.incarnation()}));
}

TEST_F(Link, SnapshotRestoresByteIdentically) {
  consume(1);
  for (int i = 0; i < 10; ++i)
    publish("m");
  settle();
  QueueState other;
  const auto digest = leader.state.digest();
  auto parts = leader.state.take_parts(true);
  for (const raft_group::StatePart& part : parts)
    ASSERT_TRUE(other.restore(part.key, *part.octets));
  EXPECT_EQ(other.digest(), digest);
  auto again = other.take_parts(true);
  ASSERT_EQ(again.size(), parts.size());
  for (std::size_t i = 0; i < parts.size(); ++i)
    EXPECT_EQ(again[i].octets, parts[i].octets);
}

}  // namespace
}  // namespace warren::queue_group
