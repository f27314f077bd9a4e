// Requests that act as clients of the service.
#include <gtest/gtest.h>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>
#include <boost/json/serialize.hpp>
#include "broker/protocols/http/resources.h"
#include "broker/service/brokers.h"
#include "tests/support/fake_door.h"
#include "tests/support/guests.h"
#include "tests/unit/broker/protocols/http/fake_definitions.h"

namespace warren::http {
namespace {

class Agents : public testing::Test {
 protected:
  Agents() {
    definitions.serving = brokers.all()[0];
    EXPECT_EQ(told(begin(put_queue, {})), "201");
  }
  ~Agents() override { reactor.stop(); }

  std::future<Response> begin(DefinitionHandler* handler, const boost::json::object& body,
                              const std::string& queue = "q") {
    const Request request{.body = boost::json::serialize(body),
                          .login = {user},
                          .part = {{"vhost", "/"}, {"name", queue}, {"queue", queue}}};
    return boost::asio::co_spawn(reactor.io(), handler(definitions, request),
                                 boost::asio::use_future);
  }
  std::future<Response> publish(const std::string& payload) {
    return begin(post_message, {{"routing_key", "q"},
                                {"properties", boost::json::object()},
                                {"payload", payload},
                                {"payload_encoding", "string"}});
  }
  static std::string told(std::future<Response> answer) {
    const Response response = answer.get();
    const std::string status = std::to_string(response.status);
    return response.status < 400 ? status
                                 : status + " " + text_of(response.body.as_object(), "reason");
  }

  tests::Guests guests;
  runtime::Reactor reactor{"test"};
  tests::FakeDoor door{reactor};
  service::Brokers brokers{
      {{reactor, door, door}},
      {.max_message_size = 30, .head_octets = 300, .body_part_octets = 4, .upload_octets = 8},
      guests};
  FakeDefinitions definitions;
  std::string user = "guest";
};

TEST_F(Agents, ALargeBodyGoesInPartsAndComesBackWhole) {
  EXPECT_EQ(told(publish("abcdefghijklmnopqrstuvwxyz")), "200");
  const Response got =
      begin(take_messages, {{"ackmode", "ack_requeue_false"}, {"count", 2}, {"encoding", "auto"}})
          .get();
  EXPECT_EQ(got.body.at(0).at("payload"), "abcdefghijklmnopqrstuvwxyz");
  EXPECT_EQ(got.body.at(0).at("payload_bytes"), 26);
  door.run([this] {
    EXPECT_EQ(door.publishes.at(0).upload_octets, 24u);
    EXPECT_EQ(door.ready("q") + door.held("q") + door.open_channels(), 0u);
  });
}

TEST_F(Agents, TheBoundsOfAmqpHold) {
  EXPECT_EQ(told(begin(put_queue, {}, std::string(255, 'q'))), "201");
  EXPECT_EQ(told(begin(put_queue, {}, std::string(256, 'q'))),
            "400 names and keys have at most 255 octets");
  EXPECT_EQ(told(begin(put_queue, {}, "\xff")), "400 Malformed UTF-8 in shortstr");
  EXPECT_EQ(
      told(begin(put_queue, {{"arguments", boost::json::object{{"a", std::string(300, 'x')}}}})),
      "400 type 1, all octets = <<>>: {frame_too_large,320,300}");
  EXPECT_EQ(told(publish(std::string(31, 'x'))),
            "400 406 PRECONDITION_FAILED - message size 31 is larger than configured max size 30");
}

TEST_F(Agents, AUserWhoIsGoneIsRefused) {
  user = "nobody";
  EXPECT_EQ(told(publish("x")), "401 Access refused.");
}

TEST_F(Agents, NothingIsPublishedDuringAnAlarm) {
  brokers.set_alarm("low on memory");
  door.run([] {});
  EXPECT_EQ(told(publish("x")), "503 publishers wait: low on memory");
  EXPECT_EQ(told(begin(put_queue, {}, "other")), "201");
}

TEST_F(Agents, ANodeThatStopsEndsThoseThatWaitAndTakesNoMore) {
  door.run([this] { door.hold_outcomes = true; });
  std::future<Response> waiting = publish("x");
  for (bool sent = false; !sent;)
    door.run([&] { sent = !door.publishes.empty(); });
  brokers.stop();
  EXPECT_EQ(told(std::move(waiting)),
            "503 broker forced connection closure with reason 'shutdown'");
  door.run([this] { EXPECT_EQ(door.open_channels(), 0u); });
  EXPECT_EQ(told(publish("x")), "503 this node serves no clients now");
}

}  // namespace
}  // namespace warren::http
