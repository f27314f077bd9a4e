// Bodies in parts between a QueueSession and a QueueLeader.
#include "tests/unit/broker/queue_group/link_fixture.h"

namespace warren::queue_group {
namespace {

class LargeLink : public Link {
 protected:
  static constexpr UploadId upload = upload_of(1, 0);  // the channel's
  static constexpr std::size_t joined = 64u << 10;     // QueueLeader's

  void part(std::string_view octets, std::uint64_t tag = 0) {
    client.submit({ClientCommand(Part{{1, tag}, upload, content_of(octets)})}, now);
  }
  void commit(std::string_view end, std::uint64_t upload_octets, std::uint64_t tag = 0) {
    Publish p;
    p.origin = {1, tag};
    p.content = content_of(end);
    p.upload = upload;
    p.upload_octets = upload_octets;
    p.queues.push_back(q);
    client.submit({ClientCommand(p)}, now);
  }
  static Content content_of(std::string_view octets) {
    Bytes bytes = Bytes::copy_of(octets);
    return {bytes.owner(), {}, {}, {}, bytes.view()};
  }
  std::string body_of(const Delivery& delivery) {
    std::string body;
    for (const BodyPart& one : delivery.parts) {
      client.ask(
          FetchPart{one.at},
          [&](const Result<std::optional<Bytes>>& octets) {
            body += octets && *octets ? (*octets)->view() : "[gone]";
          },
          now);
      settle();
    }
    return body + std::string(delivery.content.body);
  }
  const LargeBodies& large() { return leader.state.machine().large_bodies(); }
};

TEST_F(LargeLink, ABodyInPartsIsFetchedPartByPart) {
  part("Hello, ", 4);
  part("large ", 5);
  commit("world", 13, 6);
  settle();
  ASSERT_EQ(outcomes.size(), 3u);
  EXPECT_EQ(outcomes[2].origin.tag, 6u);
  consume(1);
  ASSERT_EQ(deliveries.size(), 1u);
  EXPECT_EQ(deliveries[0].content.body, "world");
  EXPECT_EQ(body_of(deliveries[0]), "Hello, large world");
  ack(deliveries[0]);
  settle();
  EXPECT_FALSE(large().keeps_any());
  EXPECT_EQ(leader.state.machine().live_entries().size(), 0u);
}

TEST_F(LargeLink, ASmallBodyThatWentAheadComesWithItsMessage) {
  const std::string most(joined, 'x');
  for (const std::string& body : {std::string("small"), most, most + "x"}) {
    part(body);
    commit("", body.size());
  }
  settle();
  consume(2);
  ASSERT_EQ(deliveries.size(), 2u);
  EXPECT_EQ(deliveries[0].content.body, "small");
  EXPECT_EQ(deliveries[1].content.body, most);
  EXPECT_TRUE(deliveries[0].parts.empty() && deliveries[1].parts.empty());
  ack(deliveries[0]);
  settle();
  ASSERT_EQ(deliveries.size(), 3u);
  EXPECT_EQ(deliveries[2].parts.size(), 1u);
  EXPECT_EQ(body_of(deliveries[2]), most + "x");
}

TEST_F(LargeLink, PartsThatAreNotCachedAreRead) {
  const std::string mib(1u << 20, 'm');
  for (int i = 0; i < 40; ++i)
    part(mib), settle();
  commit("end", 40u << 20);
  settle();
  consume(1);
  ASSERT_EQ(deliveries.size(), 1u);
  ASSERT_EQ(deliveries[0].parts.size(), 40u);
  EXPECT_EQ(body_of(deliveries[0]).size(), (40u << 20) + 3);
}

// What an earlier leader took is old; so is what many MiB came after.
TEST_F(LargeLink, AnOldPartIsPaidFromWhatIsReadBack) {
  constexpr std::size_t size = 1u << 20, turn = 128u << 10;
  part(std::string(size, 'm'));
  commit("end", size);
  settle();
  leader.lead(Term(2), now);
  client.connect(now);
  consume(1);
  ASSERT_EQ(deliveries.size(), 1u);
  std::size_t got = 0;
  const auto take = [&](const auto& octets) { got = (*octets)->size(); };
  client.ask(FetchPart{deliveries[0].parts.at(0).at}, take, now);
  client.turn(now);
  for (session::ToHost& message : std::exchange(to_host, {}))
    leader.host->on_message(std::move(message), now);
  leader.host->turn(now);
  for (EntryIndex entry : std::exchange(leader.reads, {}))
    leader.host->on_contents(entry, leader.all[entry]);
  for (std::size_t turns = 1; turns <= size / turn; ++turns) {
    std::size_t recent = turn, old = turn;
    leader.host->deliver(CameFrom::log, now, recent);
    EXPECT_EQ(recent, turn);
    EXPECT_TRUE(leader.to_client.empty());
    leader.host->deliver(CameFrom::disk, now, old);
    EXPECT_EQ(old, 0u);
  }
  for (session::ToClient& message : std::exchange(leader.to_client, {}))
    client.on_message(std::move(message), now);
  client.turn(now);
  EXPECT_EQ(got, size);
}

TEST_F(LargeLink, ClosingTheChannelDropsItsUpload) {
  part("never ended");
  settle();
  EXPECT_EQ(large().upload_count(), 1u);
  EXPECT_FALSE(client.idle());
  bool closed = false;
  client.close(1, [&] { closed = true; }, now);
  settle();
  EXPECT_TRUE(closed);
  EXPECT_EQ(large().upload_count(), 0u);
  EXPECT_EQ(leader.state.machine().live_entries().size(), 0u);
}

TEST_F(LargeLink, ClosingTheChannelKeepsAMessageThatIsWhole) {
  part("whole, ");
  commit("and published", 7);
  client.close(1, [] {}, now);
  settle();
  EXPECT_EQ(unsettled(), 1u);
}

TEST_F(LargeLink, AnUploadGoesOnUnderTheNextLeader) {
  part("a");
  settle();
  leader.lead(Term(2), now);
  part("b");
  settle();
  client.connect(now);
  settle();
  commit("c", 2, 9);
  settle();
  EXPECT_EQ(outcomes.back().outcome.code, OutcomeCode::ok);
  consume(1);
  ASSERT_EQ(deliveries.size(), 1u);
  leader.lead(Term(3), now);
  settle();
  client.connect(now);
  settle();
  EXPECT_EQ(body_of(deliveries[0]), "abc");
}

TEST_F(LargeLink, WhatEndedWithItsSessionIsNotTakenForTheWhole) {
  commit("the end only", 7, 9);
  settle();
  ASSERT_EQ(outcomes.size(), 1u);
  EXPECT_EQ(outcomes[0].outcome.code, OutcomeCode::rejected);
  EXPECT_EQ(unsettled(), 0u);
}

// As whoever is being sent a body from a stream has it.
TEST_F(LargeLink, ABodyThatIsHeldOutlivesItsMessageUnderAnyLeader) {
  q = fixture.declare("log", false,
                      {{"x-queue-type", "longstr", "stream"}, {"x-max-length-bytes", "long", "9"}});
  leader.set_catalog(fixture.snapshot(), {});
  client.set_catalog_index(fixture.index());
  part("ke");
  part("pt ");
  commit("on", 5);
  settle();
  consume(1, StreamReading{.from = StreamPoint::first, .filters = {}});
  ASSERT_EQ(deliveries.size(), 1u);
  const auto hold = [&](std::uint32_t number) {
    client.submit(
        {ClientCommand(Hold{{1, 9}, upload_of(1, number), q, deliveries[0].held.message})}, now);
    settle();
    return outcomes.back().outcome.code;
  };
  EXPECT_EQ(hold(7), OutcomeCode::ok);
  publish("it is gone");
  leader.lead(Term(2), now);
  client.connect(now);
  settle();
  EXPECT_EQ(unsettled(), 1u);
  const EntryIndex where = deliveries[0].parts[0].at.entry;
  EXPECT_FALSE(leader.state.entry_dead(where));
  EXPECT_EQ(body_of(deliveries[0]), "kept on");
  EXPECT_EQ(hold(8), OutcomeCode::rejected) << "too late";
  client.close(1, [] {}, now);
  settle();
  EXPECT_TRUE(leader.state.entry_dead(where));
}

TEST_F(LargeLink, APartThatIsNotThereIsGone) {
  for (std::uint64_t entry : {std::uint64_t{2}, leader.last, std::uint64_t{1} << 60}) {
    std::optional<Result<std::optional<Bytes>>> got;
    client.ask(
        FetchPart{{EntryIndex(entry), Slot(7)}},
        [&](Result<std::optional<Bytes>> octets) { got = octets; }, now);
    settle();
    ASSERT_TRUE(got && *got);
    EXPECT_FALSE(**got);
  }
}

TEST_F(LargeLink, AGetBringsTheParts) {
  part("got ");
  commit("it", 4);
  settle();
  std::optional<Result<GetReply>> got;
  client.ask(Get{{{1, 9}, q, false}}, [&](Result<GetReply> r) { got = std::move(r); }, now);
  settle();
  ASSERT_TRUE(got && *got && (*got)->delivery);
  EXPECT_EQ(body_of(*(*got)->delivery), "got it");
}

}  // namespace
}  // namespace warren::queue_group
