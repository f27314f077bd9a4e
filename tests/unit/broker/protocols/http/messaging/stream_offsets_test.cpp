// GET and PUT /api/queues/vhost/name/offsets, over offsets that a test gives.
#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/json/serialize.hpp>

#include "broker/auth/http_basic.h"
#include "broker/protocols/http/router.h"
#include "broker/runtime/system_clock.h"
#include "tests/unit/broker/protocols/http/fake_context.h"
#include "tests/unit/broker/protocols/http/fake_inspector.h"

namespace warren::http {
namespace {

using queue::StreamPoint;

class Offsets : public testing::Test {
 protected:
  Offsets() {
    catalog::DeclareQueue queue;
    queue.vhost = "/";
    queue.name = "log";
    queue.durable = true;
    queue.node = NodeId(1);
    queue.arguments = {{"x-queue-type", "longstr", "stream"}};
    context.apply(queue);
    context.readers = [this](const std::optional<queue::OffsetReset>& reset) {
      asked = reset;
      return reset ? queue::ReaderOffsets{{reset->consumer, Ordinal(7)}}
                   : queue::ReaderOffsets{{"billing", Ordinal(12)}, {"mail", Ordinal(3)}};
    };
  }
  Response ask(const std::string& method, const std::string& body = "",
               const std::string& queue = "log", const std::string& user = "guest") {
    asked.reset();
    auto request = parse_target("/api/queues/%2F/" + queue + "/offsets");
    request->method = method;
    request->body = body;
    request->connection.loopback = true;
    request->authorization = auth::format_basic({user, user});
    Response response;
    boost::asio::io_context io;
    boost::asio::co_spawn(io, route(context, *std::move(request)),
                          [&](std::exception_ptr, Response r) { response = std::move(r); });
    io.run();
    return response;
  }
  // What the leader is asked for.
  std::pair<StreamPoint, std::uint64_t> point(const std::string& offset) {
    const Response response = ask("PUT", R"({"consumer": "mail", "offset": )" + offset + "}");
    EXPECT_EQ(boost::json::serialize(response.body), R"({"consumer":"mail","offset":7})");
    if (!asked) return {};
    return {asked->to.from, asked->to.at};
  }

  FakeInspector inspector;
  FakeContext context{inspector};
  std::optional<queue::OffsetReset> asked;
};

TEST_F(Offsets, AreListedByConsumer) {
  EXPECT_EQ(boost::json::serialize(ask("GET").body),
            R"([{"consumer":"billing","offset":12},{"consumer":"mail","offset":3}])");
  EXPECT_EQ(ask("GET", "", "none").status, 404u);
}

TEST_F(Offsets, AreSetToWhateverAConsumerMayBeginAt) {
  using Point = std::pair<StreamPoint, std::uint64_t>;
  EXPECT_EQ(point(R"("first")"), Point(StreamPoint::first, 0));
  EXPECT_EQ(point(R"("last")"), Point(StreamPoint::last, 0));
  EXPECT_EQ(point(R"("next")"), Point(StreamPoint::next, 0));
  EXPECT_EQ(point("5"), Point(StreamPoint::offset, 5));
  EXPECT_EQ(point(R"({"timestamp": 1700000000})"), Point(StreamPoint::time, 1'700'000'000'000));
  const std::uint64_t before = runtime::wall_ms_now();
  const auto [from, at] = point(R"("1h")");
  EXPECT_EQ(from, StreamPoint::time);
  EXPECT_GE(at + 3'600'000, before);
  EXPECT_LE(at + 3'600'000, runtime::wall_ms_now());
}

TEST_F(Offsets, AreRefusedWhereTheyAreNone) {
  for (const char* offset : {"-1", "1.5", R"("soon")", "null", "[1]", R"({"timestamp": "now"})"}) {
    EXPECT_EQ(ask("PUT", std::string(R"({"consumer": "mail", "offset": )") + offset + "}").status,
              400u)
        << offset;
    EXPECT_FALSE(asked);
  }
  EXPECT_EQ(ask("PUT", R"({"consumer": "mail"})").status, 400u);
  const std::string long_tag(256, 'x');
  EXPECT_EQ(ask("PUT", R"({"offset": 1, "consumer": ")" + long_tag + R"("})").status, 400u);
  EXPECT_EQ(ask("PUT", R"({"offset": 1})", "none").status, 404u);
  context.readers = [](auto) { return fail(ReplyCode::precondition_failed, "it reads"); };
  const Response refused = ask("PUT", R"({"consumer": "mail", "offset": 1})");
  EXPECT_EQ(refused.status, 400u);
  EXPECT_TRUE(boost::json::serialize(refused.body).contains("it reads"));
  context.readers = [](auto) { return fail(ReplyCode::internal_error, "no leader"); };
  EXPECT_EQ(ask("GET").status, 503u);
}

TEST_F(Offsets, AreSetByWhoMayReadTheStream) {
  context.logins["dev"] = {"dev", {"management"}};
  const std::string body = R"({"consumer": "mail", "offset": 1})";
  EXPECT_EQ(ask("GET", "", "log", "dev").status, 401u);
  context.apply(catalog::PutUser{"dev", "h", "a", {"management"}});
  context.apply(catalog::PutPermission{"/", "dev", ".*", ".*", "^other$"});
  EXPECT_EQ(ask("GET", "", "log", "dev").status, 200u);
  EXPECT_EQ(ask("PUT", body, "log", "dev").status, 401u);
  context.apply(catalog::PutPermission{"/", "dev", ".*", ".*", "^log$"});
  EXPECT_EQ(ask("PUT", body, "log", "dev").status, 200u);
}

}  // namespace
}  // namespace warren::http
