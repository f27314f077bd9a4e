// What bounds the octets between a front end and a leader, in either direction.
#include "tests/unit/broker/queue_group/link_fixture.h"

namespace warren::queue_group {
namespace {

// The disk is slow: a little is taken all the time, and no more while it waits.
TEST_F(Link, OldBatchesStopPublishersBeforeTheBoundOfOctets) {
  publish(std::string(300u << 10, 'x'));
  client.turn(now);
  EXPECT_TRUE(client.writable());
  now += 300ms;
  client.turn(now);
  EXPECT_FALSE(client.writable());
  settle();
  EXPECT_TRUE(client.writable());
  EXPECT_EQ(writable, 1);
}

// How long a large batch may wait before publishers stop, after `count` commits took `each`.
class Patience : public Link {
 protected:
  void commit(int count, BootTime each) {
    for (int i = 0; i < count; ++i) {
      publish("x");
      client.turn(now);
      now += each;
      settle();
    }
  }
  Milliseconds measure() {
    publish(std::string(300u << 10, 'x'));
    client.turn(now);
    Milliseconds waited{0};
    for (; client.writable(); waited += 1ms) {
      now += 1ms;
      client.turn(now);
    }
    settle();
    return waited;
  }
};

TEST_F(Patience, IsTwiceAQuickCommitWithinItsBounds) {
  EXPECT_EQ(measure(), 250ms);
  commit(1, 100ms);
  EXPECT_EQ(measure(), 200ms);
  commit(1, 1ms);
  EXPECT_EQ(measure(), 100ms);
}

TEST_F(Patience, GrowsWhenCommitsBecomeSlower) {
  commit(1, 1ms);
  commit(3, 200ms);
  EXPECT_EQ(measure(), 100ms);
  commit(100, 200ms);
  EXPECT_EQ(measure(), 250ms);
}

// The window while several channels publish.
class MixedPublishers : public Patience {
 protected:
  void publish_on(std::uint64_t channel, std::size_t bytes) {
    const Bytes body(std::string(bytes, 'x'));
    Publish message;
    message.origin.channel = channel;
    message.content.owner = body.owner();
    message.content.body = body.view();
    message.queues.push_back(q);
    client.submit({ClientCommand(message)}, now);
  }
  bool large_turn_pauses() {
    settle();
    publish_on(flood, 600u << 10);
    return !client.writable();
  }

  static constexpr std::uint64_t flood = 1, other = 2;
};

TEST_F(MixedPublishers, FloodIsPausedSoonerWhileALightPublisherIsActive) {
  commit(1, 1ms);
  EXPECT_FALSE(large_turn_pauses());
  publish_on(other, 1024);
  EXPECT_TRUE(large_turn_pauses());
  settle();
  EXPECT_TRUE(client.writable());
  now += 1s;
  EXPECT_FALSE(large_turn_pauses());
}

TEST_F(MixedPublishers, DistantQuorumKeepsTheFullWindow) {
  commit(1, 300ms);
  publish_on(flood, 600u << 10);
  publish_on(other, 1024);
  EXPECT_TRUE(client.writable());
}

TEST_F(Link, WithoutALeaderTimeSaysNothing) {
  client.disconnect(NodeId());
  publish(std::string(300u << 10, 'x'));
  now += 5s;
  client.turn(now);
  EXPECT_TRUE(client.writable());
}

TEST_F(Link, ClientsOfOneReactorShareARoom) {
  SessionConfig config;
  config.publish_room = std::make_shared<PublishRoom>(1u << 20);
  Program mine({NodeId(1), fixture.incarnation()}, config, *this);
  {
    Program other({NodeId(1), fixture.incarnation()}, config, *this);
    Publish p;
    Bytes octets = Bytes::copy_of(std::string(900u << 10, 'x'));
    p.content.owner = octets.owner();
    p.content.body = octets.view();
    p.queues.push_back(q);
    other.submit({ClientCommand(p)}, now);
    EXPECT_TRUE(other.writable());
    p.content.body = octets.view().substr(0, 200u << 10);
    mine.submit({ClientCommand(p)}, now);
    other.turn(now);
    EXPECT_FALSE(other.writable());
    EXPECT_TRUE(mine.writable());  // its own share is small: nobody is shut out
    mine.submit({ClientCommand(p)}, now);
    EXPECT_FALSE(mine.writable());
  }
  mine.turn(now);
  EXPECT_TRUE(mine.writable());
  EXPECT_EQ(writable, 1);
}

// However much it holds unacknowledged: what counts is what its socket has not taken.
TEST_F(Link, ConsumerIsHandedMoreAsItsSocketTakes) {
  leader.config.dispatcher.window_octets = 1000;
  leader.config.dispatcher.message_octets = 0;
  leader.lead(Term(2), now);
  settle();
  client.connect(now);
  settle();
  ConsumerNumber number = consume(0);
  for (int i = 0; i < 50; ++i)
    publish(std::string(100, 'x'));
  settle();
  ASSERT_EQ(deliveries.size(), 10u);
  client.grant(Taken{number, 4}, now);
  settle();
  EXPECT_EQ(deliveries.size(), 14u);
  ack(deliveries[0]);
  settle();
  EXPECT_EQ(deliveries.size(), 14u);
  client.grant(Taken{number, 10}, now);
  settle();
  EXPECT_EQ(deliveries.size(), 24u);
  EXPECT_EQ(leader.host->dispatcher().broken_invariant(), "");
  // A new stream begins with nothing on its way.
  client.disconnect(NodeId());
  client.connect(now);
  settle();
  EXPECT_EQ(deliveries.size(), 34u);
}

// Those who do not read share what may be on its way to their node.
TEST_F(Link, ManySlowConsumersOfASessionGetSmallerWindows) {
  leader.config.dispatcher.window_octets = 1000;
  leader.config.dispatcher.tight_window_octets = 200;
  leader.config.dispatcher.session_octets = 2000;
  leader.config.dispatcher.message_octets = 0;
  leader.lead(Term(2), now);
  settle();
  client.connect(now);
  settle();
  std::vector<ConsumerNumber> numbers;
  for (int i = 0; i < 10; ++i)
    numbers.push_back(consume(0));
  for (int i = 0; i < 300; ++i)
    publish(std::string(100, 'x'));
  settle();
  EXPECT_LT(deliveries.size(), 45u);
  EXPECT_GE(deliveries.size(), 20u);
  EXPECT_EQ(leader.host->dispatcher().broken_invariant(), "");
  // Each goes on as its own socket takes.
  for (std::size_t before = 0; before != deliveries.size();) {
    before = deliveries.size();
    client.grant(Taken{numbers[3], 100}, now);
    settle();
  }
  std::size_t mine = 0;
  for (const Delivery& one : deliveries)
    mine += one.consumer == numbers[3] ? 1 : 0;
  EXPECT_EQ(deliveries.size(), 300u);
  EXPECT_GT(mine, 200u);
}

}  // namespace
}  // namespace warren::queue_group
