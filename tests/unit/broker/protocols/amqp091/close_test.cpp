// What channel.close-ok and connection.close-ok promise.
#include "tests/unit/broker/protocols/amqp091/fixture.h"

namespace warren::amqp091 {
namespace {

class Close : public FrontendTest {
 protected:
  // Channel 1 has acknowledged a message, and has done nothing else.
  void acknowledge_one(Client& client) {
    Client publisher(port());
    publisher.open();
    publisher.declare(1, "q");
    publisher.publish(1, "", "q", "x");
    publisher.sync(1);
    client.open();
    client.send(1, amqp::BasicGet{0, "q", false});
    client.expect<amqp::BasicGetOk>(1);
    client.expect_content();
    client.send(1, amqp::BasicAck{1, false});
    client.sync(1);
  }
  void let_closes_time_out() {
    door_.run([&] { door_.close_result = fail(ReplyCode::internal_error, "no leader"); });
  }

  const amqp::ChannelClose channel_close_{200, "", 0, 0};
  const amqp::ConnectionClose connection_close_{200, "", 0, 0};
  const std::string not_committed_ =
      "INTERNAL_ERROR - the acknowledgements and publishes of channel 1 may not be committed, so "
      "messages may be redelivered or missing: no leader";
};

TEST_F(Close, OfAChannelWhoseAcksAreNotCommittedIs541) {
  Client client(port());
  acknowledge_one(client);
  let_closes_time_out();
  client.send(1, channel_close_);
  client.expect_end(541, not_committed_);
}

TEST_F(Close, OfAConnectionWhoseAcksAreNotCommittedIs541) {
  Client client(port());
  acknowledge_one(client);
  let_closes_time_out();
  client.send(0, connection_close_);
  client.expect_end(541, not_committed_);
}

TEST_F(Close, OfAConnectionWaitsForAChannelThatIsStillClosing) {
  Client client(port());
  acknowledge_one(client);
  let_closes_time_out();
  client.send_raw(Client::frame(1, channel_close_) + Client::frame(0, connection_close_));
  client.expect_end(541, not_committed_);
}

TEST_F(Close, OfAConnectionFailsIfAnAckWaitedBehindACallThatTimedOut) {
  settings_.synchronous_timeout = Milliseconds(1000);
  Client client(port());
  acknowledge_one(client);
  door_.run([&] { door_.stall = true; });
  client.send_raw(Client::frame(1, amqp::BasicGet{0, "q", false}) +
                  Client::frame(1, amqp::BasicAck{0, true}) + Client::frame(0, connection_close_));
  client.expect_end(
      541,
      "INTERNAL_ERROR - basic.get: the cluster did not answer in time, so the outcome is unknown");
}

TEST_F(Close, FailsAfterPublishesThatGetNoConfirm) {
  Client client(port());
  client.open();
  client.declare(1, "q");
  client.publish(1, "", "q", "x");
  let_closes_time_out();
  client.send(1, channel_close_);
  client.expect_end(541, not_committed_);
}

TEST_F(Close, SucceedsWithoutALeaderIfEveryPublishGetsAConfirm) {
  Client client(port());
  client.open();
  client.declare(1, "q");
  client.send(1, amqp::ConfirmSelect{});
  client.expect<amqp::ConfirmSelectOk>(1);
  client.publish(1, "", "q", "x");
  client.expect<amqp::BasicAck>(1);
  let_closes_time_out();
  client.send(1, channel_close_);
  client.expect<amqp::ChannelCloseOk>(1);
}

}  // namespace
}  // namespace warren::amqp091
