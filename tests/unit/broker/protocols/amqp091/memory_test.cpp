// What clients get when the node's memory budget is used up, or an alarm is on.
#include <list>
#include <thread>

#include "tests/unit/broker/protocols/amqp091/fixture.h"

namespace warren::amqp091 {
namespace {

using service::Pool;

class Memory : public FrontendTest {
 protected:
  service::MemoryBudget& budget() { return *brokers_->all().front()->memory(); }
  // As if other clients held so many MiB of that pool.
  service::Charge& others_hold(Pool pool, std::size_t mib) {
    port();
    others_.emplace_back(brokers_->all().front()->memory(), pool).set(mib << 20);
    return others_.back();
  }
  void open(Client& client) {
    client.open();
    client.declare(1, "q");
  }
  void begin_transaction(Client& client) {
    open(client);
    client.send(1, amqp::TxSelect{});
    client.expect<amqp::TxSelectOk>(1);
  }
  void set_alarm(const std::string& reason) {
    brokers_->set_alarm(reason);
    listings();
  }
  static std::string message(std::uint16_t channel, std::size_t bytes) {
    return Client::publish_frames(channel, {0, "", "q", false, false}, std::string(bytes, 'x'));
  }
  // The method and the header of a message, without its body.
  static std::string head(std::uint16_t channel, std::size_t bytes) {
    amqp::OutputBuffer out;
    amqp::FrameWriter writer(out, 131072);
    writer.method(ChannelNumber{channel}, amqp::BasicPublish{0, "", "q", false, false});
    writer.content_header(ChannelNumber{channel}, {"\0\0", 2}, bytes);
    return out.to_string();
  }
  static std::string body_frames(std::uint16_t channel, std::size_t bytes) {
    amqp::OutputBuffer out;
    amqp::FrameWriter(out, 131072).body(ChannelNumber{channel}, Bytes(std::string(bytes, 'x')));
    return out.to_string();
  }
  static std::string pattern(std::size_t bytes) {
    std::string body;
    for (std::size_t i = 0; i < bytes; ++i)
      body.push_back(static_cast<char>(i % 251));
    return body;
  }

  std::list<service::Charge> others_;
};

TEST_F(Memory, AnOpenTransactionCommitsDuringAMemoryAlarm) {
  settings_.alarm_allowance_bytes = 0;
  Client client(port());
  begin_transaction(client);
  client.send_raw(message(1, 1000));
  client.sync(1);
  set_alarm("low on memory");
  client.send_raw(message(1, 1000) + message(1, 1000));
  client.send(1, amqp::TxCommit{});
  client.expect<amqp::TxCommitOk>(1);
  EXPECT_EQ(ready("q"), 3u);
  client.send_raw(message(1, 1000));
  client.expect<amqp::ConnectionBlocked>(0);
}

TEST_F(Memory, ATransactionThatADiskAlarmBlockedGoesOnWhenOnlyAMemoryAlarmIsLeft) {
  settings_.alarm_allowance_bytes = 0;
  Client client(port());
  begin_transaction(client);
  client.send_raw(message(1, 1000));
  client.sync(1);
  set_alarm("low on disk & memory");
  client.send_raw(message(1, 1000));
  client.send(1, amqp::TxCommit{});
  client.expect<amqp::ConnectionBlocked>(0);
  const auto probe = client.read_frame();  // a tick has seen the blocked connection
  ASSERT_TRUE(probe && probe->type == amqp::FrameType::heartbeat);
  EXPECT_EQ(ready("q"), 0u);
  set_alarm("low on memory");
  client.expect<amqp::TxCommitOk>(1);
  EXPECT_EQ(ready("q"), 2u);
}

TEST_F(Memory, AnOrdinaryClientIsToldOnceThatItIsBlocked) {
  Client client(port());
  open(client);
  set_alarm("low on disk");
  client.send_raw(message(1, 10));
  client.expect<amqp::ConnectionBlocked>(0);
  set_alarm("low on disk & memory");
  listings();
  set_alarm("");
  client.expect<amqp::ConnectionUnblocked>(0);
}

TEST_F(Memory, ALargeTransactionThatAnAlarmBlocksForLongIsRolledBack) {
  settings_.alarm_allowance_bytes = 0;
  settings_.tx_blocked_timeout = Milliseconds(100);
  Client client(port());
  begin_transaction(client);
  client.send_raw(message(1, 2'000'000));
  client.sync(1);
  set_alarm("low on disk");
  client.send_raw(message(1, 1000));
  client.expect<amqp::ConnectionBlocked>(0);
  EXPECT_EQ(client.expect<amqp::ChannelClose>(1).reply_code, 311);
  door_.run([&] { EXPECT_TRUE(door_.uploads.empty()); });
}

TEST_F(Memory, TransactionsSendTheirBodiesAheadWhenTheirPoolIsFull) {
  others_hold(Pool::transactions, 12);
  Client client(port());
  begin_transaction(client);
  client.send_raw(message(1, 50'000));
  client.sync(1);
  door_.run([&] { EXPECT_EQ(door_.uploads.size(), 1u); });
}

TEST_F(Memory, ATransactionIsRefusedWhenOthersHaveExhaustedThePool) {
  others_hold(Pool::transactions, 96);
  Client client(port());
  begin_transaction(client);
  for (int i = 0; i < 100; ++i)
    client.send_raw(message(1, 100));
  EXPECT_EQ(client.expect<amqp::ChannelClose>(1).reply_code, 311);
  listings();
  EXPECT_EQ(budget().used(Pool::transactions), 96u << 20);
}

TEST_F(Memory, AcksBehindAPublishAreReadDuringAnAlarmWithinTheAllowance) {
  settings_.alarm_allowance_bytes = 10'000;
  Client client(port());
  open(client);
  client.send_raw(message(1, 10) + message(1, 10));
  for (int i = 0; i < 2; ++i) {
    client.send(1, amqp::BasicGet{0, "q", false});
    client.expect<amqp::BasicGetOk>(1);
    client.expect_content();
  }
  set_alarm("low on memory");
  client.send_raw(message(1, 6000));
  client.expect<amqp::ConnectionBlocked>(0);
  client.send(1, amqp::BasicAck{1, false});
  client.sync(1);
  door_.run([&] { EXPECT_EQ(door_.held("q"), 1u); });
  client.send_raw(message(1, 6000));
  client.send(1, amqp::ChannelFlow{true});
  while (const auto frame = client.read_frame(200))
    ASSERT_EQ(frame->type, amqp::FrameType::heartbeat);
  EXPECT_EQ(ready("q"), 1u);
  set_alarm("");
  client.expect<amqp::ConnectionUnblocked>(0);
  client.expect<amqp::ChannelFlowOk>(1);
  EXPECT_EQ(ready("q"), 2u);
}

TEST_F(Memory, AStartedBodyEndsDuringAnAlarmThoughAnotherChannelPublishes) {
  Client client(port());
  open(client);
  client.open_channel(2);
  const std::string frames = message(1, 200'000);
  const std::size_t last_frame = frames.size() - (200'000 - 131'064 + amqp::frame_overhead);
  client.send_raw(frames.substr(0, last_frame));
  client.sync(2);
  set_alarm("low on memory");
  client.send_raw(message(2, 10));
  client.expect<amqp::ConnectionBlocked>(0);
  client.send_raw(frames.substr(last_frame));
  client.sync(1);
  EXPECT_EQ(ready("q"), 2u);
}

TEST_F(Memory, ABodyWaitsForItsPoolAndSmallMessagesPass) {
  service::Charge& others = others_hold(Pool::small_bodies, 72);  // half of its hard limit
  Client large(port()), small(port());
  open(large);
  small.open();
  large.send_raw(message(1, 20'000));
  large.send(1, amqp::ChannelFlow{true});
  small.send_raw(message(1, 1000));
  small.sync(1);
  EXPECT_FALSE(large.read_frame(200));
  EXPECT_EQ(ready("q"), 1u);
  others.set(0);
  large.expect<amqp::ChannelFlowOk>(1);
  EXPECT_EQ(ready("q"), 2u);
}

TEST_F(Memory, AnUnfinishedBodyCostsTheConnectionOnlyWhenOthersNeedItsMemory) {
  settings_.stall_timeout = Milliseconds(100);
  Client client(port());
  open(client);
  client.send_raw(message(1, 500'000).substr(0, 1000));
  while (budget().used(Pool::large_bodies) == 0) {
  }
  EXPECT_FALSE(client.read_frame(300));
  others_hold(Pool::large_bodies, 24);
  EXPECT_EQ(client.expect<amqp::ConnectionClose>(0).reply_code, 506);
  listings();
  EXPECT_EQ(budget().used(Pool::large_bodies), 24u << 20);
}

TEST_F(Memory, TrafficOnOtherChannelsDoesNotExcuseAnUnfinishedBody) {
  settings_.stall_timeout = Milliseconds(200);
  Client client(port());
  open(client);
  client.open_channel(2);
  client.send_raw(head(1, 500'000));
  client.sync(2);
  others_hold(Pool::large_bodies, 24);
  const std::string traffic =
      Client::publish_frames(2, {0, "", "nobody", false, false}, std::string(70'000, 'x'));
  for (int i = 0; budget().used(Pool::large_bodies) > 24u << 20; ++i) {
    ASSERT_LT(i, 500) << "the connection still holds its memory";
    client.send_raw(traffic);
    std::this_thread::sleep_for(Milliseconds(10));
  }
  EXPECT_EQ(client.expect<amqp::ConnectionClose>(0).reply_code, 506);
}

TEST_F(Memory, BodiesOnManyChannelsOfOneConnectionHoldUpNoOther) {
  constexpr std::uint16_t most = 131;  // each reserves 1 MiB and its head
  constexpr std::size_t size = 1u << 20;
  Client many(port()), other(port());
  open(many);
  for (std::uint16_t channel = 1; channel <= most + 1; ++channel) {
    many.open_channel(static_cast<std::uint16_t>(channel + 1));
    many.send_raw(head(channel, size));
    if (channel <= most) many.sync(static_cast<std::uint16_t>(channel + 1));
  }
  EXPECT_EQ(many.expect<amqp::ChannelClose>(most + 1).reply_code, 311);
  other.open();
  other.send_raw(message(1, 200'000));
  other.sync(1);
  many.send_raw(body_frames(most, size));
  many.sync(most);
  EXPECT_EQ(ready("q"), 2u);
}

TEST_F(Memory, ABodyThatInterleavesBeyondTheHardLimitIsRefused) {
  Client client(port());
  open(client);
  client.open_channel(2);
  const std::string frames = message(1, 200'000);
  client.send_raw(frames.substr(0, frames.size() - (200'000 - 131'064 + amqp::frame_overhead)));
  client.sync(2);
  others_hold(Pool::large_bodies, 144);
  others_hold(Pool::interleaved, 96);
  client.send_raw(message(2, 200'000));
  EXPECT_EQ(client.expect<amqp::ChannelClose>(2).reply_code, 311);
}

TEST_F(Memory, LargeFramesArriveWhileInputBuffersAreScarce) {
  settings_.input_bytes = 1;
  Client client(port());
  open(client);
  for (std::size_t bytes : {10, 4000, 131'064, 300'000, 10}) {
    client.publish(1, "", "q", pattern(bytes));
    client.send(1, amqp::BasicGet{0, "q", true});
    client.expect<amqp::BasicGetOk>(1);
    EXPECT_TRUE(client.expect_content().body == pattern(bytes)) << bytes;
  }
  client.sync(1);
  EXPECT_EQ(budget().used(Pool::small_bodies), 0u);
}

TEST_F(Memory, AConsumerThatPausesHoldsLittleAndThenGetsEveryByte) {
  others_hold(Pool::output, 24);
  Client publisher(port()), consumer(port());
  open(publisher);
  const std::vector<std::size_t> sizes{900'000, 3'500'000, 100, 3'500'000, 900'000, 3'500'000};
  for (std::size_t bytes : sizes)
    publisher.publish(1, "", "q", pattern(bytes));
  publisher.sync(1);
  consumer.open();
  consumer.consume(1, "q", "c");
  const auto is_socket_full = [&] {
    const inspect::Connection before = listings().at(1).row;
    return before.unsent_octets > 0 && listings().at(1).row.sent_octets == before.sent_octets;
  };
  while (!is_socket_full()) {
  }
  EXPECT_LT(budget().used(Pool::output), (24u << 20) + 1'200'000) << "one part at most";
  for (std::size_t bytes : sizes) {
    consumer.expect<amqp::BasicDeliver>(1);
    EXPECT_TRUE(consumer.expect_content().body == pattern(bytes)) << bytes;
  }
}

TEST_F(Memory, AStalledConsumerIsClosedOnlyAtTheHardLimit) {
  settings_.stall_timeout = Milliseconds(100);
  Client publisher(port()), consumer(port());
  open(publisher);
  consumer.open();
  consumer.consume(1, "q", "c");
  for (int i = 0; i < 200; ++i)
    publisher.send_raw(message(1, 60'000));
  publisher.sync(1);
  EXPECT_FALSE(publisher.read_frame(400));
  EXPECT_EQ(listings().size(), 2u);
  others_hold(Pool::output, 144);
  while (ready("q") < 200) {
  }
  EXPECT_EQ(listings().size(), 1u);
}

TEST_F(Memory, AStalledConsumerIsClosedAtTheSoftLimitIfOutputKeepsTheAlarmOn) {
  settings_.stall_timeout = Milliseconds(100);
  Client publisher(port()), consumer(port());
  open(publisher);
  consumer.open();
  consumer.consume(1, "q", "c");
  for (int i = 0; i < 200; ++i)
    publisher.send_raw(message(1, 60'000));
  publisher.sync(1);
  others_hold(Pool::output, 100);
  EXPECT_FALSE(publisher.read_frame(400));
  EXPECT_EQ(listings().size(), 2u);
  brokers_->all().front()->memory()->set_alarm_due_to_output(true);
  while (ready("q") < 200) {
  }
  EXPECT_EQ(listings().size(), 1u);
}

}  // namespace
}  // namespace warren::amqp091
