// How much a consumer may hold, as it changes, and what its channel gives back beyond that.
#include "tests/unit/broker/queue_group/link_fixture.h"

namespace warren::queue_group {
namespace {

TEST_F(Link, PrefetchBoundsWhatIsHeld) {
  consume(2);
  for (int i = 0; i < 5; ++i)
    publish("m");
  settle();
  EXPECT_EQ(deliveries.size(), 2u);
  ack(deliveries[0]);
  settle();
  EXPECT_EQ(deliveries.size(), 3u);
}

TEST_F(Link, APrefetchThatChangesReachesTheLeader) {
  const ConsumerNumber number = consume(1);
  for (int i = 0; i < 6; ++i)
    publish("m");
  settle();
  ASSERT_EQ(deliveries.size(), 1u);
  client.grant(Prefetch{number, 3}, now);
  settle();
  EXPECT_EQ(deliveries.size(), 3u);
  client.grant(Prefetch{number, 2}, now);
  ack(deliveries[0]);
  settle();
  EXPECT_EQ(deliveries.size(), 3u);
  client.grant(Prefetch{ConsumerNumber(77), 9}, now);  // nobody's
  client.grant(Prefetch{number, 0}, now);
  settle();
  EXPECT_EQ(deliveries.size(), 6u);
}

TEST_F(Link, AChangedPrefetchSurvivesAChangeOfLeader) {
  const ConsumerNumber number = consume(1);
  for (int i = 0; i < 6; ++i)
    publish("m");
  settle();
  client.grant(Prefetch{number, 2}, now);
  settle();
  ASSERT_EQ(deliveries.size(), 2u);
  leader.lead(Term(2), now);
  settle();
  client.connect(now);
  settle();
  EXPECT_EQ(deliveries.size(), 2u);
  ack(deliveries[0]);
  settle();
  EXPECT_EQ(deliveries.size(), 3u);
}

// What was asked of a stream that broke is said by the claims on the next one.
TEST_F(Link, TheLastPrefetchCountsWhereverTheStreamBroke) {
  const ConsumerNumber number = consume(1);
  for (int i = 0; i < 6; ++i)
    publish("m");
  settle();
  connected = false;
  client.grant(Prefetch{number, 2}, now);
  settle();
  client.disconnect(NodeId());
  client.grant(Prefetch{number, 4}, now);
  settle();
  to_host.clear();
  leader.host->on_lost(NodeId(1), now);
  connected = true;
  client.connect(now);
  settle();
  EXPECT_EQ(deliveries.size(), 4u);
  ack(deliveries[0]);
  settle();
  EXPECT_EQ(deliveries.size(), 5u);
}

TEST_F(Link, WhatNobodyHasSeenComesAgainAsNew) {
  const ConsumerNumber number = consume(3);
  for (const char* body : {"a", "b", "c"})
    publish(body);
  settle();
  ASSERT_EQ(deliveries.size(), 3u);
  bool heard = false;
  client.ask(
      GiveBack{{q, {deliveries[1].held, deliveries[2].held}, {number}}}, [&] { heard = true; },
      now);
  settle();
  EXPECT_TRUE(heard);
  EXPECT_EQ(deliveries.size(), 3u);
  client.grant(Prefetch{number, 3}, now);
  settle();
  ASSERT_EQ(deliveries.size(), 5u);
  EXPECT_EQ(deliveries[3].content.body, "b");
  EXPECT_EQ(deliveries[4].content.body, "c");
  EXPECT_FALSE(deliveries[3].redelivered);
}

// The request is lost with its stream: the next attach does not claim what was given back.
TEST_F(Link, WhatIsGivenBackWithoutALeaderIsNotClaimed) {
  const ConsumerNumber number = consume(1);
  publish("a");
  settle();
  ASSERT_EQ(deliveries.size(), 1u);
  connected = false;
  client.disconnect(NodeId());
  leader.host->on_lost(NodeId(1), now);
  to_host.clear();
  client.ask(GiveBack{{q, {deliveries[0].held}, {number}}}, [] {}, now);
  connected = true;
  client.connect(now);
  settle();
  client.grant(Prefetch{number, 1}, now);
  settle();
  ASSERT_EQ(deliveries.size(), 2u);
  EXPECT_EQ(deliveries[1].content.body, "a");
}

// What goes back is answered late, behind a slow disk; the window that was set after it is not. The
// next stream's claims say both.
TEST_F(Link, AConsumerThatWasPausedOnALostStreamIsServedOnTheNext) {
  publish("on its way");
  settle();
  leader.lead(Term(2), now);  // and nothing is cached
  client.connect(now);
  leader.slow_disk = true;
  const ConsumerNumber number = consume(1);
  bool heard = false;
  client.ask(GiveBack{{q, {}, {number}}}, [&] { heard = true; }, now);
  settle();
  client.grant(Prefetch{number, 2}, now);
  settle();
  EXPECT_FALSE(heard);
  client.disconnect(NodeId());
  leader.slow_disk = false;
  client.connect(now);
  settle();
  EXPECT_TRUE(heard);
  publish("next");
  settle();
  EXPECT_EQ(deliveries.size(), 2u);
}

// Its claims are on their way already: they do not say it.
TEST_F(Link, WhatIsGivenBackWhileAttachingGoesBack) {
  const ConsumerNumber number = consume(1);
  publish("a");
  settle();
  ASSERT_EQ(deliveries.size(), 1u);
  client.disconnect(NodeId());
  client.connect(now);
  while (client.phase() != session::ClientStream::Phase::attaching) {
    client.turn(now);
    while (!to_host.empty()) {
      leader.host->on_message(std::move(to_host.front()), now);
      to_host.pop_front();
    }
    leader.turn(now);
    client.on_message(std::move(leader.to_client.front()), now);
    leader.to_client.pop_front();
  }
  bool heard = false;
  client.ask(GiveBack{{q, {deliveries[0].held}, {number}}}, [&] { heard = true; }, now);
  settle();
  EXPECT_TRUE(heard);
  EXPECT_EQ(deliveries.size(), 1u);
  client.grant(Prefetch{number, 1}, now);
  settle();
  ASSERT_EQ(deliveries.size(), 2u);
  EXPECT_FALSE(deliveries[1].redelivered);
}

}  // namespace
}  // namespace warren::queue_group
