#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/json/serialize.hpp>

#include "broker/auth/http_basic.h"
#include "broker/catalog/internal_parameters.h"
#include "broker/json/fields.h"
#include "broker/protocols/http/router.h"
#include "broker/runtime/system_clock.h"
#include "tests/unit/broker/protocols/http/fake_context.h"

namespace warren::http {
namespace {

class ArchiveRoutes : public testing::Test {
 protected:
  Response ask(const std::string& method, const std::string& below = "",
               const std::string& body = "", const std::string& user = "guest") {
    auto request = parse_target("/api/warren/archive" + below);
    request->method = method;
    request->body = body;
    request->connection.loopback = true;
    request->authorization = auth::format_basic({user, user});
    Response response;
    boost::asio::io_context io;
    boost::asio::co_spawn(io, route(context, *std::move(request)),
                          [&](const std::exception_ptr&, Response r) { response = std::move(r); });
    io.run();
    return response;
  }

  FakeInspector inspector;
  FakeContext context{inspector};
  FakeArchive& fake = context.fake_archive;
};

TEST_F(ArchiveRoutes, TheStatusHasEveryField) {
  fake.present = archive::Status{
      archive::Status::State::behind, "file:/a", 1, 2, 3, 4, 5, "it is full", {{6, 7}}, 8, 9, 10};
  EXPECT_EQ(boost::json::serialize(ask("GET").body),
            R"({"state":"behind","url":"file:/a","keep_ms":1,"interval_ms":2,"oldest_ms":3,)"
            R"("newest_ms":4,"lag_ms":5,"problem":"it is full","gaps":[{"from_ms":6,"to_ms":7}],)"
            R"("written_bytes":8,"written_objects":9,"copying_groups":10,"links_paused":false,)"
            R"("restored_ms":null})");
}

TEST_F(ArchiveRoutes, AStartingNodeDoesNotClaimThatThereIsNoArchive) {
  EXPECT_EQ(ask("GET").body.at("state"), "off");
  fake.present = fail(ReplyCode::internal_error, "starting");
  EXPECT_EQ(ask("GET").status, 503u);
  EXPECT_EQ(ask("POST", "/verification").status, 503u);
}

TEST_F(ArchiveRoutes, AMonitorOnlyReadsTheStatus) {
  context.logins["eye"] = {"eye", {"monitoring"}};
  context.logins["ann"] = {"ann", {"management"}};
  EXPECT_EQ(ask("GET", "", "", "eye").status, 200u);
  EXPECT_EQ(ask("GET", "", "", "ann").status, 401u);
  EXPECT_EQ(ask("DELETE", "", "", "eye").status, 401u);
  EXPECT_EQ(ask("POST", "/verification", R"({"url":"file:/a"})", "eye").status, 401u);
}

TEST_F(ArchiveRoutes, AStartPassesOnlyTheGivenOptions) {
  EXPECT_EQ(ask("PUT", "", R"({"url":"file:/a","keep_ms":60000})").status, 204u);
  ASSERT_EQ(fake.orders.size(), 1u);
  EXPECT_EQ(fake.orders[0].url, "file:/a");
  EXPECT_EQ(fake.orders[0].keep, Milliseconds(60000));
  EXPECT_FALSE(fake.orders[0].interval);
}

TEST_F(ArchiveRoutes, AWrongFieldIsRefusedInsteadOfIgnored) {
  for (const char* body :
       {"", "[]", R"({"url":1})", R"({"url":""})", R"({"url":"file:/a","keep":"30d"})",
        R"({"url":"file:/a","keep_ms":"30d"})", R"({"url":"file:/a","interval_ms":-1})",
        R"({"url":"file:/a","keep_ms":9223372036854775807})"})
    EXPECT_EQ(ask("PUT", "", body).status, 400u) << body;
  EXPECT_EQ(ask("POST", "/verification", R"({"url":"file:/a","until":1})").status, 400u);
  EXPECT_TRUE(fake.orders.empty());
  EXPECT_TRUE(fake.verified.empty());
}

TEST_F(ArchiveRoutes, TheArchiversRefusalsReachTheClient) {
  fake.outcome = fail(ReplyCode::precondition_failed, "no such folder");
  EXPECT_EQ(ask("PUT", "", R"({"url":"file:/a"})").body.at("reason"), "no such folder");
  EXPECT_EQ(ask("POST", "/verification", R"({"url":"file:/a"})").status, 400u);
  fake.outcome = fail(ReplyCode::resource_locked, "busy");
  EXPECT_EQ(ask("POST", "/verification", R"({"url":"file:/a"})").status, 409u);
  fake.outcome = fail(ReplyCode::not_found, "no archive");
  EXPECT_EQ(ask("DELETE").status, 404u);
  EXPECT_EQ(ask("DELETE", "/verification").status, 404u);
}

TEST_F(ArchiveRoutes, AVerificationDefaultsToTheClustersArchiveAndNeedsNoQuorum) {
  context.lacks_quorum = [] { return true; };
  EXPECT_EQ(ask("GET", "/verification").status, 404u);
  EXPECT_EQ(ask("POST", "/verification").status, 400u);
  fake.present->url = "file:/own";
  EXPECT_EQ(ask("POST", "/verification").status, 202u);
  EXPECT_EQ(ask("POST", "/verification", R"({"url":"file:/a","until_ms":5})").status, 202u);
  EXPECT_THAT(fake.verified, testing::ElementsAre(testing::Pair("file:/own", std::nullopt),
                                                  testing::Pair("file:/a", 5u)));
}

TEST_F(ArchiveRoutes, AFutureTimeIsRefusedUnlessClocksMayDifferByThatMuch) {
  const auto verify_in = [this](std::uint64_t ms) {
    const boost::json::object body{{"url", "file:/a"}, {"until_ms", runtime::wall_ms_now() + ms}};
    return ask("POST", "/verification", boost::json::serialize(body));
  };
  const Response refused = verify_in(1'800'000);
  EXPECT_EQ(refused.status, 400u);
  EXPECT_THAT(json_util::text_at(refused.body, "reason"),
              testing::HasSubstr("in the future: it is now 2"));
  EXPECT_TRUE(fake.verified.empty());
  EXPECT_EQ(verify_in(5000).status, 202u);
}

TEST_F(ArchiveRoutes, ResumingDeletesTheMarkOfARestoredCluster) {
  context.apply(catalog::PutParameter{"", catalog::internal_component,
                                      catalog::paused_links_parameter, "1700000000007"});
  EXPECT_EQ(ask("GET").body.at("links_paused"), true);
  EXPECT_EQ(json_util::integer_at(ask("GET").body, "restored_ms"), 1'700'000'000'007);
  EXPECT_EQ(ask("DELETE", "/paused-links").status, 204u);
  EXPECT_EQ(ask("GET").body.at("links_paused"), false);
  EXPECT_EQ(ask("DELETE", "/paused-links").status, 404u);
}

}  // namespace
}  // namespace warren::http
