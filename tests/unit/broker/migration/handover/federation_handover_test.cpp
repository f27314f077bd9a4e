#include "broker/migration/handover/federation_handover.h"

#include <gtest/gtest.h>

#include <csignal>

#include "broker/migration/handover/handover.h"

namespace warren::migration {
namespace {

// A RabbitMQ with one exchange link and a shovel in vhost "v", and the Warren that it is migrated
// to.
class LinkHandover : public testing::Test {
 public:
  using Response = Api::Response;

  Outcome<Response> ask_source(const Api::Request& request) {
    const std::string call = request.method + " " + request.path.substr(request.path.find('/', 1));
    is_connected |= has_upstream && can_connect && limit != 0;
    json::array rows;
    if (call == "GET /parameters/vhost-limits/v/limits")
      return Response{200, json::object{{"value", json::object{{"max-connections", limit}}}}};
    if (call == "GET /parameters/federation-upstream/v/u")
      return Response{has_upstream ? 200u : 404u, upstream};
    if (call == "GET /parameters/shovel") return Response{200, parsed(has_shovel ? "[{}]" : "[]")};
    if (call == "GET /shovels" || (call == "GET /federation-links/v" && !lists_links))
      return Response{404, nullptr};
    if (call == "GET /parameters") {
      if (has_upstream) rows.push_back(upstream);
    } else if (call == "GET /federation-links/v") {
      if (has_upstream)
        rows.push_back(json::object{{"type", "exchange"},
                                    {"upstream", "u"},
                                    {"known_as", known_as},
                                    {"local_connection", is_connected ? "<1>" : ""},
                                    {"status", is_connected ? "running" : "error"}});
    } else if (call.starts_with("GET /connections")) {
      if (has_shovel)
        rows.push_back(json::object{{"vhost", "v"}, {"user", "none"}, {"name", "<shovel>"}});
      if (is_connected)
        rows.push_back(json::object{{"vhost", "v"}, {"user", "none"}, {"name", "<1>"}});
    } else if (call.starts_with("DELETE /connections/")) {
      EXPECT_FALSE(call.contains("shovel"));
      sigset_t blocked;
      pthread_sigmask(SIG_BLOCK, nullptr, &blocked);
      EXPECT_TRUE(sigismember(&blocked, SIGINT) == 1 && sigismember(&blocked, SIGHUP) == 1);
      is_connected = false;
    } else if (call == "PUT /vhost-limits/v/max-connections") {
      EXPECT_TRUE(output.ends_with(fmt::format(R"('{{"max-connections":{}}}')", limit)));
      limit = json_util::integer_at(parsed(request.body), "value");
    } else if (call == "PUT /parameters/vhost-limits/v/limits") {
      limit = json_util::integer_at(parsed(request.body).at("value"), "max-connections");
    } else {
      EXPECT_EQ(request.path, upstream_there);
      has_backlog &= !std::exchange(is_connected, false);
      has_upstream = request.method == "PUT";
    }
    return Response{200, rows};
  }

  Outcome<Response> ask_destination(const Api::Request& request) {
    if (request.method == "DELETE") stored.erase(request.path);
    if (request.method == "PUT") stored[request.path] = parsed(request.body);
    if (request.method == "PUT" && request.path == upstream_there)
      stored[request.path].as_object().insert(upstream.as_object().begin(),
                                              upstream.as_object().end());
    if (request.method != "GET") return Response{204, nullptr};
    if (request.path.starts_with("/api/queues/")) return Response{200, json::array()};
    if (request.path == "/api/federation-links") return Response{200, other_links};
    if (request.path == "/api/federation-links/v")
      return Response{
          200, json::array(
                   1, json::object{{"type", "exchange"},
                                   {"upstream", "u"},
                                   {"status", runs_there() && can_start ? "running" : "error"}})};
    return stored.contains(request.path) ? Response{200, stored[request.path]}
                                         : Response{404, nullptr};
  }

  bool runs_there() {
    return stored.contains(upstream_there) && !is_paused_parameter(stored[upstream_there]);
  }

  // The process is killed after `requests` requests that change something.
  Outcome<> migrate(int requests = 1000) {
    const auto api = [&](auto ask) {
      return Api{"api", {}, [&, ask](const Account&, const Api::Request& request) {
                   requests -= request.method != "GET" ? 1 : 0;
                   const Outcome<Response> response =
                       requests < 0 ? fault("killed") : (this->*ask)(request);
                   return --lost_response == 0 ? fault("timeout") : response;
                 }};
    };
    const Api source_api = api(&LinkHandover::ask_source),
              api_there = api(&LinkHandover::ask_destination);
    json::array parameters;
    for (const auto& [path, body] : stored)
      if (path.contains("global-parameters")) parameters.push_back(body);
    Checkpoint checkpoint(api_there, "id", json::object{{"global_parameters", parameters}});
    const HandoverReporter reporter{
        .inform = [this](const std::string& text) { output += text; },
        .report_omission = [this](const std::string& text) { omissions += text; },
        .keep_going = [] { return true; }};
    const HandoverContext context{
        {source_api, source}, {api_there, destination}, {"v"}, {}, reporter, {}};
    FederationHandover handover(context, checkpoint);
    if (const auto recovered = handover.recover(); !recovered) return without_value(recovered);
    handover.load_policies(json::array(1, policy));
    return handover.run("v");
  }

  void expect_left_at_source(const char* words) {
    ASSERT_TRUE(migrate());
    EXPECT_TRUE(omissions.contains(words)) << omissions;
    EXPECT_TRUE(has_upstream && has_backlog);
    EXPECT_TRUE(flag_at(member(stored[upstream_there], "value"), "paused"));
    EXPECT_EQ(text_at(stored["/api/cluster-name"], "name"), "new");
  }

  const std::string upstream_there = "/api/parameters/federation-upstream/v/u";
  const json::value upstream = parsed(
      R"({"vhost": "v", "component": "federation-upstream", "name": "u",
          "value": {"uri": "amqp://far"}})");
  const json::value policy =
      parsed(R"({"vhost": "v", "name": "p", "definition": {"federation-upstream": "u"}})");
  const BrokerInventory source{
      "id", parsed(R"({"cluster_name": "old"})"),
      json::object{{"vhosts", parsed(R"([{"name": "v"}])")}, {"policies", json::array(1, policy)}}};
  const BrokerInventory destination{"other", parsed(R"({"product_name": "Warren"})"), nullptr};
  std::map<std::string, json::value> stored{{"/api/policies/v/p", policy},
                                            {"/api/cluster-name", parsed(R"({"name": "new"})")}};
  std::int64_t limit = 50;
  bool has_upstream = true, can_connect = true, is_connected = false, has_backlog = true;
  bool can_start = true, lists_links = true, has_shovel = true;
  int lost_response = 0;  // the request with this number takes effect, but fails
  json::value other_links = json::array();
  const std::string undo = R"(rabbitmqctl set_vhost_limits -p 'v' '{"max-connections":50}')";
  std::string known_as, output, omissions;
};

class KilledHandover : public LinkHandover, public testing::WithParamInterface<int> {};

TEST_P(KilledHandover, IsFinishedByTheNextRunWithItsBacklog) {
  EXPECT_FALSE(migrate(GetParam()));
  EXPECT_FALSE(has_upstream && stored.contains(upstream_there));
  ASSERT_TRUE(migrate());
  EXPECT_TRUE(has_backlog && !has_upstream);
  EXPECT_EQ(limit, 50);
  EXPECT_EQ(member(stored[upstream_there], "value"), upstream.at("value"));
  EXPECT_EQ(text_at(stored["/api/cluster-name"], "name"), "old");
  EXPECT_EQ(stored.size(), 3u);
  EXPECT_EQ(omissions, "");
}
INSTANTIATE_TEST_SUITE_P(AfterEachChange, KilledHandover, testing::Range(0, 8));

class FailedHandover : public KilledHandover {};

TEST_P(FailedHandover, RestoresTheLimitAndLeavesTheLinkAtOneEnd) {
  lost_response = GetParam();
  (void)migrate();
  EXPECT_EQ(limit, 50);
  EXPECT_NE(has_upstream, runs_there());
  lost_response = 0;
  limit = 60;
  ASSERT_TRUE(migrate());
  EXPECT_TRUE(has_backlog && !has_upstream && runs_there());
  EXPECT_EQ(limit, 60);
}
INSTANTIATE_TEST_SUITE_P(AtEachRequest, FailedHandover, testing::Range(1, 45));

TEST_F(LinkHandover, PutsBackAnUpstreamWhoseLinkDoesNotStart) {
  can_start = false;
  ASSERT_TRUE(migrate());
  EXPECT_TRUE(omissions.contains("put back")) << omissions;
  EXPECT_TRUE(has_upstream && has_backlog && !runs_there());
}

TEST_F(LinkHandover, IsPlannedWithoutAChangeBeforeAnyImport) {
  stored.erase("/api/policies/v/p");
  const auto api = [this](auto ask) {
    return Api{"api", {}, [this, ask](const Account&, const Api::Request& request) {
                 EXPECT_EQ(request.method, "GET");
                 return (this->*ask)(request);
               }};
  };
  const auto plan = plan_handover({api(&LinkHandover::ask_source), source},
                                  {api(&LinkHandover::ask_destination), destination}, {"v"});
  ASSERT_TRUE(plan);
  EXPECT_TRUE(plan->obstacles.empty());
  EXPECT_EQ(plan->source_changes.size(), 2u);
  EXPECT_TRUE(plan->kill_risks.at(1).ends_with(undo));
}

TEST_F(LinkHandover, ClosesNoConnectionThatMayBeAShovels) {
  lists_links = false;
  expect_left_at_source("rabbitmq_federation_management");
}

TEST_F(LinkHandover, StopsNoExchangeLinkThatTheSourceDoesNotList) {
  lists_links = has_shovel = false;
  expect_left_at_source("would delete its backlog");
}

TEST_F(LinkHandover, IsNotResumedWhileTheSourceDoesNotListItsLinks) {
  ASSERT_FALSE(migrate(2));
  lists_links = has_shovel = false;
  const Outcome<> resumed = migrate();
  ASSERT_FALSE(resumed);
  EXPECT_TRUE(resumed.error().contains("rabbitmq_federation_management")) << resumed.error();
  EXPECT_TRUE(has_upstream && has_backlog);
  EXPECT_EQ(limit, 50);
}

TEST_F(LinkHandover, StartsNoLinkThatTheSourceIsNotRunning) {
  can_connect = false;
  expect_left_at_source("none of its links is running");
}

TEST_F(LinkHandover, StopsNoLinkWhosePolicyTheDestinationLacks) {
  stored.erase("/api/policies/v/p");
  expect_left_at_source("does not federate at the destination");
}

TEST_F(LinkHandover, NamesAnOlderDestinationAfterTheUpstreamQueues) {
  known_as = "first";
  ASSERT_TRUE(migrate());
  EXPECT_EQ(text_at(stored["/api/cluster-name"], "name"), "first");
}

TEST_F(LinkHandover, PassesTheNamesOfUpstreamQueuesToADestinationThatKeepsThem) {
  known_as = "first";
  stored["/api/feature-flags"] = parsed(R"([{"name": "level_6"}])");
  other_links = parsed(R"([{"vhost": "w", "type": "exchange"}])");
  ASSERT_TRUE(migrate());
  EXPECT_EQ(text_at(stored[upstream_there].at("warren_links").at(0), "known_as"), "first");
  EXPECT_EQ(text_at(stored["/api/cluster-name"], "name"), "old");
}

TEST_F(LinkHandover, DoesNotRenameADestinationThatHasExchangeLinks) {
  other_links = parsed(R"([{"vhost": "w", "type": "exchange"}])");
  expect_left_at_source("needs the cluster name 'old'");
}

}  // namespace
}  // namespace warren::migration
