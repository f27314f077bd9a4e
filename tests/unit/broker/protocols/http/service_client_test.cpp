// Requests that act as clients of the service.
#include <gtest/gtest.h>
#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include "broker/json/fields.h"
#include "broker/protocols/http/messaging/queues.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/http/server/body_stream.h"
#include "broker/service/reactor_contexts.h"
#include "tests/support/fake_door.h"
#include "tests/support/guests.h"
#include "tests/unit/broker/protocols/http/fake_context.h"
#include "tests/unit/broker/protocols/http/fake_inspector.h"

namespace warren::http {
namespace {

Handler* handler_at(std::string_view pattern) {
  return std::get<Handler*>(std::ranges::find(all_routes(), pattern, &Route::pattern)->handler);
}

Handler* const post_message = handler_at("exchanges/:vhost/:exchange/publish");
Handler* const take_messages = handler_at("queues/:vhost/:queue/get");
Handler* const get_aliveness = handler_at("aliveness-test/:vhost");

class ServiceClientTest : public testing::Test {
 protected:
  ServiceClientTest() {
    context.serving = brokers.all()[0];
    EXPECT_EQ(told(begin(put_queue, {})), "201");
  }
  ~ServiceClientTest() override { reactor.stop(); }

  std::future<Response> begin(Handler* handler, const boost::json::object& body,
                              const std::string& queue = "q") {
    const Request request{.body = boost::json::serialize(body),
                          .user = {user},
                          .part = {{"vhost", "/"}, {"name", queue}, {"queue", queue}}};
    return boost::asio::co_spawn(reactor.io(), handler(context, request), boost::asio::use_future);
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
    return response.status < 400
               ? status
               : status + " " + json_util::text_at(response.body.as_object(), "reason");
  }

  tests::Guests guests;
  runtime::Reactor reactor{"test"};
  tests::FakeDoor door{reactor};
  service::ReactorContexts brokers{
      {{reactor, door, door}},
      {.max_message_size = 30, .head_bytes = 300, .body_part_bytes = 4, .upload_bytes = 8},
      guests};
  FakeInspector inspector;
  FakeContext context{inspector};
  std::string user = "guest";
};

TEST_F(ServiceClientTest, ALargeBodyGoesInPartsAndComesBackWhole) {
  EXPECT_EQ(told(publish("abcdefghijklmnopqrstuvwxyz")), "200");
  const Response got =
      begin(take_messages, {{"ackmode", "ack_requeue_false"}, {"count", 2}, {"encoding", "auto"}})
          .get();
  const boost::json::value rows = boost::json::parse(got.text);
  EXPECT_EQ(rows.at(0).at("payload"), "abcdefghijklmnopqrstuvwxyz");
  EXPECT_EQ(rows.at(0).at("payload_bytes"), 26);
  door.run([this] {
    EXPECT_EQ(door.publishes.at(0).upload_octets, 24u);
    EXPECT_EQ(door.ready("q") + door.held("q") + door.open_channels(), 0u);
  });
}

TEST_F(ServiceClientTest, ALongGetIsIncompleteIfItsSettlesAreNotCommitted) {
  const boost::json::object headers{{"h", std::string(250, 'x')}};
  constexpr std::size_t count = 700;  // more than one piece
  for (const bool is_committed : {true, false}) {
    for (std::size_t i = 0; i < count; ++i)
      ASSERT_EQ(told(begin(post_message, {{"routing_key", "q"},
                                          {"properties", {{"headers", headers}}},
                                          {"payload", "x"},
                                          {"payload_encoding", "string"}})),
                "200");
    if (!is_committed)
      door.run([this] { door.close_result = fail(ReplyCode::internal_error, "no leader"); });
    const Response got =
        begin(take_messages,
              {{"ackmode", "ack_requeue_false"}, {"count", count}, {"encoding", "auto"}})
            .get();
    ASSERT_TRUE(got.rest);
    FakeInspector inspector;
    std::string text = got.text;
    std::optional<BodyStream::Piece> piece;
    do {
      piece =
          boost::asio::co_spawn(reactor.io(), got.rest->next(inspector), boost::asio::use_future)
              .get();
      if (piece) text += piece->text;
    } while (piece && !piece->last);
    EXPECT_EQ(piece.has_value(), is_committed);
    EXPECT_EQ(boost::json::parse(is_committed ? text : text + "]").as_array().size(), count);
  }
}

TEST_F(ServiceClientTest, TheAlivenessTestFailsIfItsAckIsNotCommitted) {
  EXPECT_EQ(told(begin(get_aliveness, {})), "200");
  door.run([this] { door.close_result = fail(ReplyCode::internal_error, "no leader"); });
  EXPECT_EQ(begin(get_aliveness, {}).get().status, 503);
}

TEST_F(ServiceClientTest, TheBoundsOfAmqpHold) {
  EXPECT_EQ(told(begin(put_queue, {}, std::string(255, 'q'))), "201");
  EXPECT_EQ(told(begin(put_queue, {}, std::string(256, 'q'))),
            "400 names and keys must be at most 255 bytes long");
  EXPECT_EQ(told(begin(put_queue, {}, "\xff")), "400 Malformed UTF-8 in shortstr");
  EXPECT_EQ(
      told(begin(put_queue, {{"arguments", boost::json::object{{"a", std::string(300, 'x')}}}})),
      "400 type 1, all octets = <<>>: {frame_too_large,320,300}");
  EXPECT_EQ(told(publish(std::string(31, 'x'))),
            "400 406 PRECONDITION_FAILED - message size 31 is larger than configured max size 30");
}

TEST_F(ServiceClientTest, AUserWhoIsGoneIsRefused) {
  user = "nobody";
  EXPECT_EQ(told(publish("x")), "401 Access refused.");
}

TEST_F(ServiceClientTest, NothingIsPublishedDuringAnAlarm) {
  brokers.set_alarm("low on memory");
  door.run([] {});
  EXPECT_EQ(told(publish("x")), "503 publishers wait: low on memory");
  EXPECT_EQ(told(begin(put_queue, {}, "other")), "201");
}

TEST_F(ServiceClientTest, ANodeThatStopsEndsThoseThatWaitAndTakesNoMore) {
  door.run([this] { door.hold_outcomes = true; });
  std::future<Response> waiting = publish("x");
  for (bool sent = false; !sent;)
    door.run([&] { sent = !door.publishes.empty(); });
  brokers.stop();
  EXPECT_EQ(told(std::move(waiting)),
            "503 broker forced connection closure with reason 'shutdown'");
  door.run([this] { EXPECT_EQ(door.open_channels(), 0u); });
  EXPECT_EQ(told(publish("x")), "503 this node is not accepting clients");
}

}  // namespace
}  // namespace warren::http
