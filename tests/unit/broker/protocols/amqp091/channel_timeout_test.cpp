#include "tests/unit/broker/protocols/amqp091/fixture.h"

namespace warren::amqp091 {
namespace {

using Table = amqp::FieldTable;

class ConsumerTimeout : public FrontendTest {
 protected:
  ConsumerTimeout() { settings_.consumer_timeout = Milliseconds(100); }

  void open(Client& client, const Table& queue_arguments = {{"x-queue-type", "quorum"}}) {
    client.open();
    amqp::QueueDeclare declare;
    declare.queue = "q";
    declare.durable = true;
    declare.arguments = queue_arguments;
    client.send(1, declare);
    client.expect<amqp::QueueDeclareOk>(1);
    client.publish(1, "", "q", "first");
    client.publish(1, "", "q", "second");
  }
  // Nobody cancels whoever holds them.
  static void take_both_in_peace(Client& client) {
    client.expect<amqp::BasicDeliver>(1);
    client.expect_content();
    client.expect<amqp::BasicDeliver>(1);
    client.expect_content();
    std::this_thread::sleep_for(Milliseconds(250));
    client.sync(1);
  }
};

TEST_F(ConsumerTimeout, CancelsTheConsumerAndGivesBackWhatItHeld) {
  Client client(port());
  open(client);
  client.consume(1, "q", "late");
  client.expect<amqp::BasicDeliver>(1);
  client.expect_content();
  client.expect<amqp::BasicDeliver>(1);
  client.expect_content();
  EXPECT_EQ(client.expect<amqp::BasicCancel>(1).consumer_tag, "late");
  client.consume(1, "q", "next");
  auto again = client.expect<amqp::BasicDeliver>(1);
  EXPECT_EQ(again.consumer_tag, "next");
  EXPECT_TRUE(again.redelivered);
  EXPECT_EQ(client.expect_content().body, "first");
}

TEST_F(ConsumerTimeout, RecoverThatIsNotCommittedInTimeIs541) {
  settings_.synchronous_timeout = Milliseconds(1000);
  settings_.consumer_timeout = Milliseconds(60'000);
  Client client(port());
  open(client);
  client.consume(1, "q", "patient");
  take_both_in_peace(client);
  door_.run([&] { door_.hold_outcomes = true; });
  client.send(1, amqp::BasicRecover{true});
  client.expect_end(541,
                    "INTERNAL_ERROR - basic.recover: the cluster did not answer in time, so the "
                    "outcome is unknown");
}

TEST_F(ConsumerTimeout, WhatItHeldForLessTimeItMayStillAcknowledge) {
  settings_.consumer_timeout = Milliseconds(6000);  // looked at four times as often
  Client client(port());
  open(client);
  client.consume(1, "q", "late");
  client.expect<amqp::BasicDeliver>(1);
  client.expect_content();
  const std::uint64_t second = client.expect<amqp::BasicDeliver>(1).delivery_tag;
  client.expect_content();
  client.send(1, amqp::BasicAck{second, false});
  std::this_thread::sleep_for(Milliseconds(4500));  // the next one will have as much left
  client.publish(1, "", "q", "third");
  const std::uint64_t third = client.expect<amqp::BasicDeliver>(1).delivery_tag;
  client.expect_content();
  EXPECT_EQ(client.expect<amqp::BasicCancel>(1).consumer_tag, "late");
  client.send(1, amqp::BasicAck{third, false});
  client.sync(1);
  EXPECT_EQ(ready("q"), 1u) << "the first one alone is back";
}

TEST_F(ConsumerTimeout, AnAckThatComesTooLateDoesNothing) {
  Client client(port());
  open(client);
  client.consume(1, "q", "late");
  const std::uint64_t tag = client.expect<amqp::BasicDeliver>(1).delivery_tag;
  client.expect_content();
  client.expect<amqp::BasicDeliver>(1);
  client.expect_content();
  client.expect<amqp::BasicCancel>(1);
  while (ready("q") < 2)  // the second one's time may end a little later
    std::this_thread::sleep_for(Milliseconds(5));
  client.send(1, amqp::BasicAck{tag, false});
  client.sync(1);
  EXPECT_EQ(ready("q"), 2u);
}

TEST_F(ConsumerTimeout, AGetThatIsNotAcknowledgedCostsTheChannel) {
  Client client(port());
  open(client);
  amqp::BasicGet get;
  get.queue = "q";
  client.send(1, get);
  client.expect<amqp::BasicGetOk>(1);
  client.expect_content();
  auto close = client.expect<amqp::ChannelClose>(1);
  EXPECT_EQ(close.reply_code, 406);
  EXPECT_TRUE(close.reply_text.starts_with(
      "PRECONDITION_FAILED - delivery acknowledgement on channel 1 timed out. Timeout value used: "
      "100 ms."))
      << close.reply_text;
}

TEST_F(ConsumerTimeout, AnArgumentOfTheQueueComesFirst) {
  Client client(port());
  open(client, Table{{"x-queue-type", "quorum"}, {"x-consumer-timeout", std::int64_t{60'000}}});
  client.consume(1, "q", "patient");
  take_both_in_peace(client);
}

TEST_F(ConsumerTimeout, TheNodesOwnIsForQuorumQueuesAlone) {
  Client client(port());
  open(client, {});
  client.consume(1, "q", "patient");
  take_both_in_peace(client);
}

TEST_F(ConsumerTimeout, AClassicQueueMayAskForOne) {
  Client client(port());
  open(client, Table{{"x-consumer-timeout", std::int64_t{100}}});
  client.consume(1, "q", "late");
  client.expect<amqp::BasicDeliver>(1);
  client.expect_content();
  client.expect<amqp::BasicDeliver>(1);
  client.expect_content();
  EXPECT_EQ(client.expect<amqp::BasicCancel>(1).consumer_tag, "late");
}

// What the late one held counts no more, and its ack makes no room for a second message.
TEST_F(ConsumerTimeout, GivesBackItsPartOfASharedPrefetch) {
  settings_.consumer_timeout = Milliseconds(500);  // time to register another
  Client client(port());
  open(client);
  client.send(1, amqp::BasicQos{0, 1, true});
  client.expect<amqp::BasicQosOk>(1);
  client.consume(1, "q", "late");
  const std::uint64_t late = client.expect<amqp::BasicDeliver>(1).delivery_tag;
  client.expect_content();
  client.send(
      1,
      amqp::BasicConsume{
          0, "q", "next", false, false, false, false, {{"x-consumer-timeout", std::int64_t{0}}}});
  client.expect<amqp::BasicConsumeOk>(1);
  EXPECT_EQ(client.expect<amqp::BasicCancel>(1).consumer_tag, "late");
  EXPECT_EQ(client.expect<amqp::BasicDeliver>(1).consumer_tag, "next");
  client.expect_content();
  client.send(1, amqp::BasicAck{late, false});
  std::this_thread::sleep_for(Milliseconds(100));
  client.sync(1);  // and no second basic.deliver came
}

}  // namespace
}  // namespace warren::amqp091
