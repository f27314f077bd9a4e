#include "broker/migration/federation_handover.h"

#include <gtest/gtest.h>

namespace warren::migration {
namespace {

// A RabbitMQ with one exchange link in vhost "v", and the Warren that it is migrated to.
class Handover : public testing::Test {
 protected:
  using Response = Api::Response;

  Outcome<Response> ask_source(const Api::Request& request) {
    const std::string call = request.method + " " + request.path.substr(request.path.find('/', 1));
    is_connected |= has_upstream && can_connect && limit != 0;
    json::array rows;
    if (call == "GET /parameters") {
      rows.push_back(json::object{{"vhost", "v"},
                                  {"component", "vhost-limits"},
                                  {"value", json::object{{"max-connections", limit}}}});
      if (has_upstream) rows.push_back(upstream);
    } else if (call == "GET /federation-links/v") {
      if (has_upstream)
        rows.push_back(json::object{{"type", "exchange"},
                                    {"upstream", "u"},
                                    {"status", is_connected ? "running" : "error"}});
    } else if (call.starts_with("GET /connections")) {
      if (is_connected)
        rows.push_back(json::object{{"vhost", "v"}, {"user", "none"}, {"name", "<1>"}});
    } else if (call.starts_with("DELETE /connections/")) {
      is_connected = false;
    } else if (call == "PUT /vhost-limits/v/max-connections") {
      limit = json_util::integer_at(parsed(request.body), "value");
    } else if (call == "PUT /parameters/vhost-limits/v/limits") {
      limit = json_util::integer_at(parsed(request.body).at("value"), "max-connections");
    } else {
      EXPECT_EQ(call, "DELETE /parameters/federation-upstream/v/u");
      has_backlog &= !std::exchange(is_connected, false);
      has_upstream = false;
    }
    return Response{200, rows};
  }

  Outcome<Response> ask_destination(const Api::Request& request) {
    if (request.method == "DELETE") stored.erase(request.path);
    if (request.method == "PUT") stored[request.path] = parsed(request.body);
    if (request.method != "GET") return Response{204, nullptr};
    return stored.contains(request.path) ? Response{200, stored[request.path]}
                                         : Response{404, nullptr};
  }

  // The process is killed after `requests` requests that change something.
  Outcome<> migrate(int requests = 1000) {
    const auto api = [&](auto ask) {
      return Api{"api", {}, [&, ask](const Account&, const Api::Request& request) {
                   requests -= request.method != "GET" ? 1 : 0;
                   return requests < 0 ? fault("killed") : (this->*ask)(request);
                 }};
    };
    const Api source_api = api(&Handover::ask_source), api_there = api(&Handover::ask_destination);
    json::array parameters;
    for (const auto& [path, body] : stored)
      if (path.contains("global-parameters")) parameters.push_back(body);
    Checkpoint checkpoint(api_there, "id", json::object{{"global_parameters", parameters}});
    FederationHandover handover(
        {source_api, source}, {api_there, destination}, checkpoint,
        {[](const std::string&) {}, [this](const std::string& text) { omissions += text; }},
        std::chrono::milliseconds(0));
    if (const auto recovered = handover.recover(); !recovered) return without_value(recovered);
    json::object definitions{{"policies", json::array(1, policy)}, {"parameters", json::array()}};
    handover.take_upstreams(definitions);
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
  const BrokerInventory source{"id", parsed(R"({"cluster_name": "old"})"),
                               parsed(R"({"vhosts": [{"name": "v"}]})")};
  const BrokerInventory destination{"other", parsed(R"({"product_name": "Warren"})"), nullptr};
  std::map<std::string, json::value> stored{{"/api/policies/v/p", policy},
                                            {"/api/cluster-name", parsed(R"({"name": "new"})")}};
  std::int64_t limit = 50;
  bool has_upstream = true, can_connect = true, is_connected = false, has_backlog = true;
  std::string omissions;
};

class KilledHandover : public Handover, public testing::WithParamInterface<int> {};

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

TEST_F(Handover, StartsNoLinkThatTheSourceIsNotRunning) {
  can_connect = false;
  expect_left_at_source("none of its links is running");
}

TEST_F(Handover, StopsNoLinkWhosePolicyTheDestinationLacks) {
  stored.erase("/api/policies/v/p");
  expect_left_at_source("does not federate at the destination");
}

TEST_F(Handover, DoesNotRenameADestinationThatHasExchangeLinks) {
  stored["/api/federation-links"] = parsed(R"([{"vhost": "w", "type": "exchange"}])");
  expect_left_at_source("needs the cluster name 'old'");
}

}  // namespace
}  // namespace warren::migration
