// What a consumer is handed that has to be read back from disk first, and whoever is beside it.
#include "tests/unit/broker/queue_group/link_fixture.h"

namespace warren::queue_group {
namespace {

// "old" has to be read back, and the disk is slow.
class OldMessage : public Link {
 protected:
  OldMessage() {
    publish("old");
    settle();
    leader.lead(Term(2), now);  // and nothing is cached
    client.connect(now);
    leader.slow_disk = true;
  }
  std::vector<std::string_view> delivered() {
    settle();
    std::vector<std::string_view> bodies;
    for (const Delivery& one : deliveries)
      bodies.push_back(one.content.body);
    return bodies;
  }
  using Bodies = std::vector<std::string_view>;
};

TEST_F(OldMessage, TheNextOneOfItsQueueDoesNotOvertakeIt) {
  consume(1, {}, 1);
  consume(1, {}, 2);
  publish("new");
  EXPECT_EQ(delivered(), Bodies());
  leader.slow_disk = false;
  EXPECT_EQ(delivered(), (Bodies{"old", "new"}));
}

// As after a forced recovery: the message was settled by an entry that is lost.
class LostMessage : public OldMessage, public ::testing::WithParamInterface<bool> {
 protected:
  LostMessage() {
    const bool trimmed = GetParam();
    for (auto& [index, contents] : leader.all)
      contents =
          trimmed ? std::make_shared<EntryContents>(Term(1), std::vector<Content>(1)) : nullptr;
    leader.slow_disk = false;
  }
};
INSTANTIATE_TEST_SUITE_P(GoneOrTrimmed, LostMessage, ::testing::Bool());

TEST_P(LostMessage, IsDroppedAndTakesNoCredit) {
  consume(1);
  publish("new");
  EXPECT_EQ(delivered(), Bodies{"new"});
  EXPECT_EQ(unsettled(), 1u);
}

TEST_F(OldMessage, WhatWaitedBehindItIsDueAtOnce) {
  consume(0);
  publish("new");
  settle();
  for (EntryIndex entry : std::exchange(leader.reads, {}))
    leader.host->on_contents(entry, leader.all[entry]);
  EXPECT_TRUE(leader.step(now));
  leader.step(now);
  EXPECT_EQ(leader.to_client.size(), 2u);
  EXPECT_EQ(delivered(), (Bodies{"old", "new"}));
}

TEST_F(OldMessage, AnotherQueueDoesNotWaitForIt) {
  consume(0);
  q = fixture.declare("other");
  leader.set_catalog(fixture.snapshot(), {});
  client.set_catalog_index(fixture.index());
  consume(0);
  publish("new");
  EXPECT_EQ(delivered(), Bodies{"new"});
  leader.slow_disk = false;
  EXPECT_EQ(delivered(), (Bodies{"new", "old"}));
}

// Its successor may have handed it out by then.
TEST_F(OldMessage, ALeaderThatIsCutOffMeanwhileKeepsIt) {
  consume(0);
  ASSERT_FALSE(leader.reads.empty());
  leader.cut_off = true;
  now += 1000ms;
  leader.slow_disk = false;
  EXPECT_EQ(delivered(), Bodies());
  leader.cut_off = false;
  EXPECT_EQ(delivered(), Bodies{"old"});
}

// Who gives back is answered between what was handed out before and after.
TEST_F(OldMessage, IsThereBeforeAnybodyHearsThatSomethingIsBack) {
  consume(0);
  std::optional<std::size_t> before;
  client.ask(GiveBack{{q, {}, {}}}, [&] { before = deliveries.size(); }, now);
  settle();
  publish("new");
  settle();
  EXPECT_FALSE(before);
  leader.slow_disk = false;
  EXPECT_EQ(delivered(), (Bodies{"old", "new"}));
  EXPECT_EQ(before, 1u);
}

TEST_F(OldMessage, SomebodyWaitsForAPublishAndNotForAnAck) {
  leader.slow_disk = false;
  consume(0);
  leader.slow_log = true;
  ack(deliveries.at(0));
  settle();
  ASSERT_FALSE(leader.proposed.empty());
  EXPECT_FALSE(leader.host->entries().awaited());
  publish("new");
  settle();
  EXPECT_TRUE(leader.host->entries().awaited());
  leader.slow_log = false;
  settle();
  EXPECT_FALSE(leader.host->entries().awaited());
}

// Five messages of 800 octets are handed out and wait for the disk; a turn sends 1,000 octets.
class FromDisk : public Link {
 protected:
  FromDisk() {
    for (int i = 0; i < 5; ++i)
      publish(std::string(800, 'x'));
    settle();
    leader.turn_bytes = 1000;
    leader.lead(Term(2), now);  // and nothing is cached
    client.connect(now);
    leader.slow_disk = true;
    consume(0);
  }
};

TEST_F(FromDisk, ATurnDeliversSoMuchAndTheNextOneGoesOn) {
  for (EntryIndex entry : std::exchange(leader.reads, {}))
    leader.host->on_contents(entry, leader.all[entry]);
  for (const std::size_t delivered : {2u, 4u, 5u}) {
    EXPECT_EQ(leader.step(now), delivered < 5);
    for (session::ToClient& message : std::exchange(leader.to_client, {}))
      client.on_message(std::move(message), now);
    client.turn(now);
    EXPECT_EQ(deliveries.size(), delivered);
  }
}

TEST_F(FromDisk, IsBackWhenItsChannelIsClosed) {
  std::optional<std::uint64_t> ready;
  client.close(1, [&] { ready = leader.host->dispatcher().counts(q).ready; }, now);
  settle();
  EXPECT_EQ(ready, std::nullopt);
  leader.slow_disk = false;
  settle();
  EXPECT_EQ(ready, 5u);
}

}  // namespace
}  // namespace warren::queue_group
