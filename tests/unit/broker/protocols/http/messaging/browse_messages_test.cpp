// GET /api/queues/vhost/name/messages, over pages that a test gives.
#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <deque>

#include "broker/amqp_codec/properties.h"
#include "broker/auth/http_basic.h"
#include "broker/protocols/http/message_admin/message_reference.h"
#include "broker/protocols/http/router.h"
#include "broker/queue/index/message_levels.h"
#include "tests/unit/broker/protocols/http/fake_context.h"
#include "tests/unit/broker/protocols/http/fake_inspector.h"

namespace warren::http {
namespace {

class Messages : public testing::Test {
 protected:
  Messages() {
    catalog::DeclareQueue queue;
    queue.vhost = "/";
    queue.name = "q";
    queue.durable = true;
    queue.node = NodeId(1);
    context.apply(queue);
    queue.name = "log";
    queue.arguments = {{"x-queue-type", "longstr", "stream"}};
    context.apply(queue);
    context.pages = [this](Ordinal from) { return page(from); };
  }

  // Two messages a page.
  queue::BrowsedPage page(Ordinal from) {
    ++asked;
    queue::BrowsedPage found;
    found.end = found.next = all.empty() ? Ordinal() : all.back().offset->next();
    for (const queue::Delivery& message : all) {
      if (*message.offset < from) continue;
      if (found.messages.size() == 2) {
        found.next = *message.offset;
        break;
      }
      found.messages.push_back(message);
    }
    return found;
  }
  queue::Delivery& add(const amqp::BasicProperties& properties, std::string_view body = "x") {
    queue::Delivery& message = all.emplace_back();
    message.offset = Ordinal(all.size() - 1);
    message.content.exchange = "e";
    message.content.routing_key = "k";
    message.content.properties = texts.emplace_back(amqp::encode_properties(properties));
    message.content.body = texts.emplace_back(body);
    return message;
  }
  Response ask(const std::string& query, const std::string& queue = "q",
               const std::string& user = "guest") {
    auto request = parse_target("/api/queues/%2F/" + queue + "/messages" + query);
    request->method = "GET";
    request->connection.loopback = true;
    request->authorization = auth::format_basic({user, user});
    Response response;
    boost::asio::io_context io;
    boost::asio::co_spawn(io, route(context, *std::move(request)),
                          [&](std::exception_ptr, Response r) { response = std::move(r); });
    io.run();
    return response;
  }
  // The payloads, and what is next.
  std::string found(const std::string& query) {
    const Response response = ask(query);
    EXPECT_EQ(response.status, 200u) << boost::json::serialize(response.body);
    if (response.status != 200) return {};
    std::string text;
    for (const auto& row : response.body.at("messages").as_array())
      text += row.at("payload").as_string();
    return text + " " + boost::json::serialize(response.body.at("next"));
  }

  FakeInspector inspector;
  FakeContext context{inspector};
  std::vector<queue::Delivery> all;
  std::deque<std::string> texts;
  int asked = 0;
};

TEST_F(Messages, AreShownAsRabbitMqShowsThem) {
  amqp::BasicProperties properties;
  properties.message_id = "m1";
  properties.delivery_mode = 2;
  properties.headers = amqp::FieldTable{{"a", std::int32_t{1}}, {"BCC", amqp::FieldArray{{"b"}}}};
  queue::Delivery& message = add(properties, "body");
  message.content.has_bcc = true;
  message.held.checkout = {Term(1), 7};
  add({}, "\xff");
  boost::json::value body = ask("").body;
  for (boost::json::value& shown : body.at("messages").as_array()) {
    EXPECT_TRUE(parse_message_reference(shown.at("id").as_string()));
    shown.as_object().erase("id");
  }
  EXPECT_EQ(boost::json::serialize(body),
            R"({"messages":[{"payload_bytes":4,"redelivered":false,"exchange":"e",)"
            R"("routing_key":"k","properties":{"headers":{"a":1},"delivery_mode":2,)"
            R"("message_id":"m1"},"payload":"body","payload_encoding":"string","position":0,)"
            R"("state":"unacknowledged"},{"payload_bytes":1,"redelivered":false,"exchange":"e",)"
            R"("routing_key":"k","properties":{},"payload":"/w==","payload_encoding":"base64",)"
            R"("position":1,"state":"ready"}],"next":null})");
  const Response stream = ask("?count=1&from=1", "log");
  const auto& row = stream.body.at("messages").at(0).as_object();
  EXPECT_EQ(row.at("offset").to_number<int>(), 1);
  EXPECT_FALSE(row.contains("state"));
}

TEST_F(Messages, AreFoundByAnyOfTheirKeys) {
  const auto with = [](auto set) {
    amqp::BasicProperties properties;
    set(properties);
    return properties;
  };
  const auto keys = [&](amqp::FieldValue value) {
    return with([&](auto& p) { p.headers = amqp::FieldTable{{"x-message-key", value}}; });
  };
  add(with([](auto& p) { p.message_id = "7"; }), "a");
  add(with([](auto& p) { p.correlation_id = "7"; }), "b");
  add(keys("6 7 8"), "c");
  add(keys(amqp::FieldArray{{"6", "7"}}), "d");
  add(keys("77"), "e");
  add(keys(std::int32_t{7}), "f");
  add(with([](auto& p) { p.headers = amqp::FieldTable{{"other", "7"}}; }), "g");
  add(keys(amqp::FieldArray{{"6 7"}}), "h");
  EXPECT_EQ(found("?key=7"), "abcd null");
  EXPECT_EQ(found("?key=6%207"), "h null") << "a word has no space, a string of an array may";
  EXPECT_EQ(found("?key=9"), " null");
  EXPECT_EQ(found("?key="), "abcdefgh null");
}

TEST_F(Messages, ComeInPagesThatGoOnWhereTheLastEnded) {
  for (const char* body : {"a", "b", "c", "d", "e"})
    add({}, body);
  EXPECT_EQ(found("?count=3"), "abc 3");
  EXPECT_EQ(found("?count=3&from=3"), "de null");
  EXPECT_EQ(found("?count=5"), "abcde null");
  EXPECT_EQ(found("?from=5"), " null");
  EXPECT_EQ(found("?from=99"), " null");
}

TEST_F(Messages, APlaceInALowerPriorityIsANumberThatJsonKeeps) {
  add({}, "high");
  add({}, "low").offset = Ordinal(queue::first_of(queue::LevelNumber(255)).value + 5);
  add({}, "last").offset = Ordinal(queue::first_of(queue::LevelNumber(255)).value + 6);
  const std::string next = std::to_string((std::uint64_t{255} << 45) + 5);
  EXPECT_EQ(found("?count=1"), "high " + next);
  EXPECT_EQ(found("?count=1&from=" + next),
            "low " + std::to_string((std::uint64_t{255} << 45) + 6));
}

TEST_F(Messages, ASearchEndsAfterSoManyOctets) {
  const std::string large(20u << 20, 'x');
  for (int i = 0; i < 10; ++i)
    add({}, large);
  EXPECT_EQ(found("?key=none"), " 4") << "80 MiB are read";
  EXPECT_EQ(asked, 2);
  EXPECT_TRUE(found("?truncate=1048576").ends_with("x 4")) << "4 MiB are shown";
}

TEST_F(Messages, ALargeBodyIsFetchedAsFarAsItIsShown) {
  queue::Delivery& message = add({}, "end");
  message.parts = {{{EntryIndex(5), Slot(0)}, 4}, {{EntryIndex(6), Slot(0)}, 4}};
  context.parts[message.parts[0].at] = Bytes("grü");
  EXPECT_EQ(found("?truncate=3"), "gr null") << "no character is cut";
  EXPECT_EQ(found("?truncate=100"), " null") << "the rest went meanwhile";
  context.parts[message.parts[1].at] = Bytes("nes ");
  EXPECT_EQ(found("?truncate=100"), "grünes end null");
  EXPECT_EQ(ask("").body.at("messages").at(0).at("payload_bytes").to_number<int>(), 11);
  EXPECT_EQ(found("?encoding=base64&truncate=2"), "Z3I= null");
}

TEST_F(Messages, WrongQuestionsAreToldSo) {
  for (const char* query : {"?count=0", "?count=101", "?count=x", "?from=-1", "?truncate=1048577",
                            "?from=9007199254740992", "?encoding=none"})
    EXPECT_EQ(ask(query).status, 400u) << query;
  EXPECT_EQ(ask("", "nothing").status, 404u);
  context.pages = [](Ordinal) { return fail(ReplyCode::internal_error, "no leader"); };
  EXPECT_EQ(ask("").status, 503u);
  context.pages = nullptr;
  EXPECT_EQ(ask("").status, 404u) << "deleted meanwhile";
}

TEST_F(Messages, AreForWhoMayReadTheQueue) {
  context.logins["dev"] = {"dev", {"management"}};
  EXPECT_EQ(ask("", "q", "dev").status, 401u);
  context.apply(catalog::PutUser{"dev", "h", "a", {"management"}});
  context.apply(catalog::PutPermission{"/", "dev", ".*", ".*", "^log$"});
  EXPECT_EQ(ask("", "q", "dev").status, 401u);
  EXPECT_EQ(ask("", "log", "dev").status, 200u);
  catalog::DeclareQueue queue;
  queue.vhost = "/";
  queue.name = "mine";
  queue.exclusive = true;
  queue.node = NodeId(1);
  queue.incarnation = context.catalog()->node(NodeId(1))->incarnation;
  queue.owner = 1;
  context.apply(queue);
  EXPECT_EQ(ask("", "mine").status, 400u);
}

}  // namespace
}  // namespace warren::http
