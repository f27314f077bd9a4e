// What a publish says with x-publisher-id and x-publisher-sequence.
#include "tests/unit/broker/protocols/amqp091/fixture.h"

namespace warren::amqp091 {
namespace {

class Numbered : public FrontendTest {
 protected:
  static amqp::BasicProperties with(amqp::FieldTable headers) {
    amqp::BasicProperties properties;
    properties.headers = std::move(headers);
    return properties;
  }
  static amqp::BasicProperties from(const std::string& publisher, std::int64_t number) {
    return with({{"x-publisher-id", publisher}, {"x-publisher-sequence", number}});
  }
};

TEST_F(Numbered, APublishTellsWhoseItIsAndWhichOne) {
  Client client(port());
  client.open();
  client.declare(1, "q");
  client.publish(1, "", "q", "x", false, from("shop", 5'000'000'000));
  client.publish(1, "", "q", "x");
  amqp::BasicProperties delayed = from("mill", 0);
  delayed.headers->add("x-delay", std::int32_t{1000});
  client.publish(1, "", "q", "x", false, delayed);
  client.sync(1);
  door_.run([&] {
    ASSERT_EQ(door_.publishes.size(), 3u);
    EXPECT_EQ(door_.publishes[0].sequence, (queue::PublisherSequence{"shop", 5'000'000'000}));
    EXPECT_FALSE(door_.publishes[1].sequence);
    EXPECT_EQ(door_.publishes[2].sequence, (queue::PublisherSequence{"mill", 0}));
  });
}

TEST_F(Numbered, AnInvalidNameOrNumberIsRefused) {
  Client client(port());
  client.open();
  client.declare(1, "q");
  const amqp::Field id{"x-publisher-id", "shop"}, number{"x-publisher-sequence", std::int32_t{1}};
  const std::string name = "x-publisher-id must be a string of 1 to 255 bytes";
  const std::string count = "x-publisher-sequence must be an integer of 0 or more";
  for (const auto& [headers, why] : std::vector<std::pair<amqp::FieldTable, std::string>>{
           {{{"x-publisher-id", std::int32_t{7}}, number}, name},
           {{{"x-publisher-id", ""}, number}, name},
           {{{"x-publisher-id", std::string(256, 'x')}, number}, name},
           {{id, {"x-publisher-sequence", "1"}}, count},
           {{id, {"x-publisher-sequence", 1.5}}, count},
           {{id, {"x-publisher-sequence", std::int32_t{-1}}}, count}}) {
    client.publish(1, "", "q", "x", false, with(headers));
    client.expect_close(1, 406, "PRECONDITION_FAILED - invalid message: " + why);
    client.open_channel(1);
  }
}

// Were it dropped, and a higher one taken, nobody would take it when it comes again.
TEST_F(Numbered, WhatWaitedTooLongForALeaseIsNackedAndGoesOnAllTheSame) {
  settings_.publish_timeout = Milliseconds{50};
  Client client(port());
  client.open();
  client.declare(1, "q");
  client.send(1, amqp::ConfirmSelect{});
  client.expect<amqp::ConfirmSelectOk>(1);
  door_.run([&] { door_.routable = false; });
  client.publish(1, "", "q", "x", false, from("shop", 1));
  client.publish(1, "", "q", "x");
  while (client.expect<amqp::BasicNack>(1).delivery_tag != 2) {
  }
  door_.run([&] { door_.set_routable(true); });
  client.sync(1);
  door_.run([&] {
    ASSERT_EQ(door_.publishes.size(), 1u);
    EXPECT_EQ(door_.publishes[0].sequence, (queue::PublisherSequence{"shop", 1}));
  });
}

TEST_F(Numbered, NoHigherNumberOvertakesOneThatWasLostWithTheSession) {
  for (const auto outcome : {queue::OutcomeCode::timed_out, queue::OutcomeCode::session_ended}) {
    Client client(port());
    client.open();
    client.declare(1, "q");
    client.send(1, amqp::ConfirmSelect{});
    client.expect<amqp::ConfirmSelectOk>(1);
    for (const int number : {1, 2}) {
      door_.run(
          [&] { door_.publish_outcome = number == 1 ? queue::OutcomeCode::timed_out : outcome; });
      client.publish(1, "", "q", "x", false, from("shop", number));
      client.expect<amqp::BasicNack>(1);
    }
    door_.run([&] {
      if (outcome == queue::OutcomeCode::timed_out) door_.lose_incarnation();
      door_.publish_outcome = queue::OutcomeCode::ok;
    });
    for (const auto& allowed : {from("mill", 7), from("shop", 1)}) {
      client.publish(1, "", "q", "x", false, allowed);
      client.expect<amqp::BasicAck>(1);
    }
    client.publish(1, "", "q", "x", false, from("shop", 3));
    EXPECT_EQ(client.expect<amqp::ConnectionClose>(0).reply_code, 541);
    door_.run([&] { EXPECT_EQ(door_.publishes.back().sequence.sequence, 1u); });
  }
}

}  // namespace
}  // namespace warren::amqp091
