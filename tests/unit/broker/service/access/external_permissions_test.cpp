#include "broker/service/access/external_permissions.h"

#include <gtest/gtest.h>

#include <set>

#include "tests/support/manual_reactor.h"

namespace warren::service {
namespace {

using namespace std::chrono_literals;

struct ScriptedAuthorizer final : auth::Authorizer {
  std::optional<bool> check_now(const auth::AccessRequest&) override { return std::nullopt; }
  void check(const auth::AccessRequest& request,
             std::function<void(auth::Decision)> done) override {
    ++requests;
    if (hangs) return pending.push_back(std::move(done));
    bool is_allowed = !refused.contains(std::string(request.routing_key));
    for (const std::string& key : request.extra_routing_keys)
      is_allowed &= !refused.contains(key);
    done(fails ? auth::Decision::unavailable : auth::decision_of(is_allowed));
  }

  std::set<std::string> refused;
  std::vector<std::function<void(auth::Decision)>> pending;
  int requests = 0;
  bool fails = false, hangs = false;
};

class ExternalGrants : public testing::Test {
 protected:
  std::unique_ptr<ExternalPermissions> connect() {
    return std::make_unique<ExternalPermissions>(reactor_, server_, limits_, usage_);
  }
  // "granted" without a wait, "allowed" after one, "refused", "outage" or "waits".
  std::string publish(const std::string& key, const std::vector<std::string>& copies = {}) {
    const auto outcome = std::make_shared<std::string>("waits");
    attempt(key, copies, outcome, "granted");
    reactor_.run();
    return *outcome;
  }
  void pass(std::chrono::seconds time) {
    reactor_.hang(time);
    client_->on_tick(reactor_.now());
  }
  // Publishes every second, and returns for how many that needed no wait.
  int publish_steadily(const std::string& key, int most_seconds) {
    int seconds = 0;
    for (; seconds < most_seconds && publish(key) == "granted"; ++seconds)
      pass(1s);
    return seconds;
  }
  int requests_for_keys(int count) {
    server_->requests = 0;
    for (int key = 0; key < count; ++key)
      EXPECT_NE(publish(std::to_string(key)), "waits");
    return server_->requests;
  }

  test::ManualReactor reactor_;
  GrantCache::Limits limits_{60s, 300s, 1u << 20};
  const std::shared_ptr<ScriptedAuthorizer> server_ = std::make_shared<ScriptedAuthorizer>();
  const std::shared_ptr<std::atomic<std::size_t>> usage_ =
      std::make_shared<std::atomic<std::size_t>>(0);
  std::unique_ptr<ExternalPermissions> client_ = connect();

 private:
  void attempt(const std::string& key, const std::vector<std::string>& copies,
               const std::shared_ptr<std::string>& outcome, const char* success) {
    client_->begin_call();
    const bool allowed =
        client_->allows({"/", auth::Resource::topic, auth::Access::write, "e", key, copies});
    const auto result =
        client_->end_call(allowed ? Result<void>() : fail(ReplyCode::access_refused, "no"));
    if (!result)
      return client_->when_decided([=, this] { attempt(key, copies, outcome, "allowed"); });
    *outcome = *result ? success : is_due_to_outage(result->error()) ? "outage" : "refused";
  }
};

TEST_F(ExternalGrants, ABusyClientWaitsOnlyOnce) {
  EXPECT_EQ(publish("a"), "allowed");
  EXPECT_EQ(publish_steadily("a", 600), 600);
  EXPECT_EQ(server_->requests, 20);
  server_->refused = {"a"};
  EXPECT_LE(publish_steadily("a", 600), 31);
  EXPECT_EQ(publish("a"), "refused");
}

TEST_F(ExternalGrants, AnIdleClientAsksBeforeItContinues) {
  publish("a");
  server_->refused = {"a"};
  pass(60s);
  EXPECT_EQ(publish("a"), "refused");
}

TEST_F(ExternalGrants, ARefusalIsHeldBrieflyAndAnOutageNotAtAll) {
  server_->refused = {"a"};
  EXPECT_EQ(publish("a") + publish("a"), "refusedrefused");
  EXPECT_EQ(server_->requests, 1);
  server_->refused = {};
  pass(1s);
  server_->fails = true;
  EXPECT_EQ(publish("a"), "outage");
  server_->fails = false;
  EXPECT_EQ(publish("a"), "allowed");
}

TEST_F(ExternalGrants, AGrantOutlastsAnOutageForTheGrace) {
  publish("a");
  server_->fails = true;
  EXPECT_EQ(publish("new"), "outage");
  EXPECT_EQ(publish("a", {"new"}), "outage");
  EXPECT_EQ(publish_steadily("a", 600), 330);
  EXPECT_EQ(publish("a"), "outage");
  EXPECT_LE(server_->requests, 70);
}

TEST_F(ExternalGrants, AServerThatHangsDelaysNoBusyClient) {
  publish("a");
  server_->hangs = true;
  EXPECT_EQ(publish_steadily("a", 600), 330);
}

TEST_F(ExternalGrants, IdleGrantsWaitForOnlyOneFailure) {
  requests_for_keys(2);
  pass(200s);
  server_->fails = true;
  EXPECT_EQ(publish("0"), "allowed");
  EXPECT_EQ(publish("1"), "granted");
  server_->fails = false;
  server_->refused = {"0"};
  pass(10s);
  EXPECT_EQ(publish("0"), "refused");
}

TEST_F(ExternalGrants, AnOutageDoesNotUndoARefusal) {
  publish("a");
  server_->fails = true;
  publish_steadily("a", 100);
  server_->fails = false;
  server_->refused = {"a"};
  EXPECT_LE(publish_steadily("a", 100), 6);
  server_->fails = true;
  pass(1s);
  EXPECT_EQ(publish("a"), "outage");
}

TEST_F(ExternalGrants, WithoutAGraceAGrantEndsWithItsLifetime) {
  limits_.outage_grace = 0s;
  client_ = connect();
  publish("a");
  server_->fails = true;
  EXPECT_EQ(publish_steadily("a", 600), 60);
}

TEST_F(ExternalGrants, RoutingKeysAreGrantedOneByOne) {
  EXPECT_EQ(publish("a", {"b", "c"}), "allowed");
  EXPECT_EQ(publish("c", {"a"}), "granted");
  server_->refused = {"d"};
  EXPECT_EQ(publish("a", {"d"}), "refused");
  EXPECT_EQ(publish("b"), "granted");
}

TEST_F(ExternalGrants, AnAnswerForAReplacedTokenIsIgnored) {
  server_->hangs = true;
  EXPECT_EQ(publish("a"), "waits");
  const auto next = std::make_shared<ScriptedAuthorizer>();
  next->refused = {"a"};
  client_->replace_authorizer(next);
  server_->pending.at(0)(auth::Decision::allowed);
  reactor_.run();
  EXPECT_EQ(publish("a"), "refused");
}

TEST_F(ExternalGrants, ManyKeysAreAskedForOnceAndRenewedAFewAtATime) {
  EXPECT_EQ(requests_for_keys(1500), 1500);
  EXPECT_EQ(requests_for_keys(1500), 0);
  pass(30s);
  server_->hangs = true;
  EXPECT_EQ(requests_for_keys(1500), 8);
  pass(300s);
  EXPECT_EQ(*usage_, 0u);
}

TEST_F(ExternalGrants, AFullCacheStillAnswersMostChecks) {
  requests_for_keys(2100);
  EXPECT_LE(*usage_, limits_.shared_bytes / 4);
  const int repeated = requests_for_keys(2100);
  EXPECT_GT(repeated, 0);
  EXPECT_LT(repeated, 700);
}

TEST_F(ExternalGrants, AllClientsShareOneLimit) {
  std::vector<std::unique_ptr<ExternalPermissions>> others;
  for (int i = 0; i < 6; ++i) {
    requests_for_keys(2100);
    others.push_back(std::exchange(client_, connect()));
  }
  EXPECT_LE(*usage_, limits_.shared_bytes);
  requests_for_keys(50);
  EXPECT_EQ(requests_for_keys(50), 0);
  EXPECT_EQ(publish(std::string(2 * GrantCache::own_bytes, 'x')), "allowed");
  others.clear();
  EXPECT_EQ(*usage_, 0u);
}

}  // namespace
}  // namespace warren::service
