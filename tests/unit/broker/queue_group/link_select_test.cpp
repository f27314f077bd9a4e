// Consumers of queues that have a filter: what their leader has to read to know what they want.
#include "broker/amqp_codec/properties.h"
#include "tests/unit/broker/queue_group/link_fixture.h"

namespace warren::queue_group {
namespace {

class SelectLink : public Link {
 protected:
  // An entry each; every tenth is red. None is in the next leader's cache.
  void SetUp() override {
    for (int i = 0; i < 30; ++i)
      publish_coloured(std::to_string(i), i % 10 == 7 ? "red" : "blue");
    leader.config.cache_bytes = 0;
    leader.config.reads = 8;
    leader.lead(Term(2), now);
    client.connect(now);
    settle();
  }
  void publish_coloured(std::string_view body, const char* colour) {
    amqp::BasicProperties properties;
    properties.headers = amqp::FieldTable{{"colour", colour}};
    const std::string octets = amqp::encode_properties(properties);
    Bytes all = Bytes::copy_of(octets + std::string(body));
    Publish p;
    p.content.owner = all.owner();
    p.content.properties = all.view().substr(0, octets.size());
    p.content.body = all.view().substr(octets.size());
    p.queues.push_back(q);
    client.submit({ClientCommand(p)}, now);
    settle();
  }
  void choose(std::string filter, std::uint32_t prefetch = 0) {
    Consumer c;
    c.number = ConsumerNumber(++consumer);
    c.queue = q;
    c.channel = 1;
    c.prefetch = prefetch;
    c.filter = std::move(filter);
    client.ask(Consume{c}, [this](Result<ConsumerNumber> r) { consumed = r; }, now);
    settle();
  }
  std::string delivered() {
    std::string all;
    for (const Delivery& one : std::exchange(deliveries, {}))
      all += (all.empty() ? "" : " ") + std::string(one.content.body);
    return all;
  }
};

TEST_F(SelectLink, ABacklogIsReadSomeEntriesAtATime) {
  leader.slow_disk = true;
  choose("colour = 'red'");
  EXPECT_EQ(leader.reads.size(), 4u) << "half of what may be read at a time";
  for (EntryIndex entry : std::exchange(leader.reads, {}))
    leader.host->on_contents(entry, leader.all[entry]);
  settle();
  EXPECT_EQ(leader.reads.size(), 4u) << "the next ones: each is read once, though none is cached";
  EXPECT_EQ(leader.state.machine().find(q)->messages.find(Ordinal(4))->id.entry, leader.reads[0]);
  leader.slow_disk = false;
  settle();
  EXPECT_EQ(delivered(), "7 17 27");
  publish_coloured("new", "red");
  publish_coloured("other", "blue");
  EXPECT_EQ(delivered(), "new");
  EXPECT_EQ(leader.host->dispatcher().broken_invariant(), "");
}

TEST_F(SelectLink, OthersAreServedWhileItReads) {
  leader.slow_disk = true;
  choose("colour = 'red'");
  q = fixture.declare("other");
  leader.set_catalog(fixture.snapshot(), {});
  client.set_catalog_index(fixture.index());
  consume(0);
  publish("new");
  settle();
  EXPECT_EQ(delivered(), "new");
}

TEST_F(SelectLink, SeveralReadTheSameBacklog) {
  leader.slow_disk = true;
  choose("colour = 'red'", 1);
  choose("colour = 'red'");
  choose("colour = 'green'");
  EXPECT_EQ(leader.reads.size(), 4u);
  leader.slow_disk = false;
  settle();
  EXPECT_EQ(delivered(), "7 17 27");
  EXPECT_EQ(leader.host->dispatcher().counts(q).ready, 27u);
}

TEST_F(SelectLink, AFilterThatItsLeaderDoesNotUnderstandMatchesNothing) {
  choose("colour OF 'a newer kind'");
  EXPECT_TRUE(consumed && *consumed);
  EXPECT_EQ(delivered(), "");
  EXPECT_EQ(leader.host->dispatcher().counts(q).ready, 30u);
}

}  // namespace
}  // namespace warren::queue_group
