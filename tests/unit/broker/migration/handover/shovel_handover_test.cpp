#include "broker/migration/handover/shovel_handover.h"

#include <gtest/gtest.h>

namespace warren::migration {
namespace {

// A RabbitMQ with the shovel "s" in vhost "v", and the Warren that it is migrated to.
class MovedShovel : public testing::Test {
 protected:
  struct FakeBroker {
    json::value value;  // of the shovel
    json::object status{{"vhost", "v"}, {"name", "s"}, {"state", "running"}, {"forwarded", 0}};
    std::map<std::string, json::value> listings;
    int stores = 0;

    bool runs() const { return value.is_object() && !flag_at(value, "paused"); }
    json::array rows() const {
      return json::array(value.is_null() ? 0 : 1, json::object{{"component", "shovel"},
                                                               {"vhost", status.at("vhost")},
                                                               {"name", "s"},
                                                               {"value", value}});
    }
  };

  Api api_of(FakeBroker& broker) {
    return {"api", {}, [&](const Account&, const Api::Request& request) -> Outcome<Api::Response> {
              if (request.method != "GET") {
                if (--changes_until_kill < 0) return fault("killed");
                broker.value = member(parsed(request.body), "value");
                broker.stores += request.method == "PUT" ? 1 : 0;
                return Api::Response{204, nullptr};
              }
              auto all = broker.listings;
              all.emplace("/api/connections", json::array());
              all.emplace("/api/shovels", json::array(broker.runs() ? 1 : 0, broker.status));
              all.emplace("/api/parameters/shovel", broker.rows());
              if (broker.value.is_object())
                all.emplace("/api/parameters/shovel/v/s", broker.rows()[0]);
              const json::value& body = all[request.path.substr(0, request.path.find('?'))];
              return Api::Response{body.is_null() ? 404u : 200u, body};
            }};
  }

  void define(const char* keys) {
    json::object value = parsed(keys).as_object();
    value.emplace("src-uri", "amqp://far/v");
    value.emplace("dest-uri", "amqp:///v");
    value.emplace("dest-queue", "in");
    if (!value.contains("src-exchange")) value.emplace("src-queue", "q");
    old.value = value;
    next.value = nullptr;
  }

  bool migrate(const std::set<std::string>& busy_vhosts = {}) {
    omissions.clear();
    ShovelHandover handover(context);
    handover.load_parameters(old.rows());
    return handover.run() && handover.finish(busy_vhosts);
  }

  void expect_obstacle(const char* keys, const char* words) {
    define(keys);
    HandoverPlan plan;
    ASSERT_TRUE(ShovelHandover(context).add_to_plan(plan));
    EXPECT_TRUE(plan.obstacles.size() == 1 && plan.source_changes.empty() && next.value.is_null());
    ASSERT_TRUE(migrate());
    EXPECT_TRUE(omissions.contains(words)) << words << ": " << omissions;
    EXPECT_TRUE(old.runs() && !next.runs());
  }

  FakeBroker old, next;
  int changes_until_kill = 1000;
  Outcome<ProbedQueue> remote_queue = ProbedQueue{.consumers = 2};
  std::string omissions;
  const Api old_api = api_of(old), next_api = api_of(next);
  const BrokerInventory source{"a", parsed(R"({"listeners": [
      {"node": "rabbit@node1", "ip_address": "::", "port": 5672}]})"),
                               nullptr};
  const BrokerInventory destination{"b", parsed(R"({"product_name": "Warren"})"), nullptr};
  const HandoverContext context{
      {old_api, source, {.host = "old"}},
      {next_api, destination, {.host = "new"}},
      {"v"},
      {},
      {[](const std::string&) {}, [](const std::string&) {},
       [this](const std::string& text) { omissions += text; }, [] { return true; }},
      {},
      [this](const auto&...) { return remote_queue; }};
};

TEST_F(MovedShovel, IsFinishedAfterAKillWithoutRestartingItsSuccessor) {
  define("{}");
  changes_until_kill = 1;
  EXPECT_FALSE(migrate());
  changes_until_kill = 1;
  ASSERT_TRUE(migrate());
  EXPECT_TRUE(!old.runs() && next.runs() && next.stores == 1 && omissions.empty());
}

TEST_F(MovedShovel, StaysUntilItsSuccessorStarts) {
  define("{}");
  next.status["state"] = "terminated";
  ASSERT_TRUE(migrate());
  EXPECT_TRUE(old.runs() && old.stores == 0 && !next.runs() && omissions.contains("did not start"));
  next.status["state"] = "running";
  ASSERT_TRUE(migrate());
  EXPECT_TRUE(!old.runs() && next.runs() && omissions.empty());
}

TEST_F(MovedShovel, DoesNotConnectToTheSource) {
  for (const char* host : {"old", "node1:5672", "localhost", "[::1]"}) {
    define(fmt::format(R"({{"dest-uri": "amqp://u:p%40@{}/v"}})", host).c_str());
    ASSERT_TRUE(migrate());
    EXPECT_EQ(text_at(next.value, "dest-uri"), "amqp://u:p%40@/v");
    EXPECT_EQ(text_at(next.value, "src-uri"), "amqp://far/v");
  }
}

TEST_F(MovedShovel, StaysIfItsSuccessorWouldDoSomethingElse) {
  expect_obstacle(R"({"src-uri": "amqp:///w"})", "the source's vhost 'w'");
  expect_obstacle(R"({"dest-uri": "amqp://new/v"})", "in a circle");
  expect_obstacle(R"({"dest-uri": ["amqp://far/v", "amqp:///v"]})", "only some of its URIs");
  expect_obstacle(R"({"src-delete-after": 5})", "from zero");
  expect_obstacle(R"({"src-consumer-args": {"x-stream-offset": "first"}})", "stream again");
  old.listings["/api/connections"] = parsed(
      R"([{"name": "c", "vhost": "v", "client_properties": {"connection_name": "Shovel s"}}])");
  expect_obstacle("{}", "another name for the source");
}

TEST_F(MovedShovel, StaysIfTheDestinationCannotRunIt) {
  expect_obstacle(R"({"unknown": 1})", "unusable");
  next.listings["/api/warren/node/settings"] = json::object();
  expect_obstacle(R"({"src-uri": "amqps://far?cacertfile=/ca"})", "shovel_certificates_dir");
  next.listings["/api/shovels"] = nullptr;
  expect_obstacle("{}", "rabbitmq_shovel_management");
}

TEST_F(MovedShovel, StaysIfItsStateAtTheSourceIsUnsuitable) {
  old.status["state"] = "terminated";
  expect_obstacle("{}", "not running");
  old.status["vhost"] = "w";
  expect_obstacle("{}", "its own vhost");
}

TEST_F(MovedShovel, StaysIfItsPrivateQueueIsOnAnotherBroker) {
  expect_obstacle(R"({"src-exchange": "x"})", "private queue on another broker");
}

TEST_F(MovedShovel, DoesNotReplaceAnotherOfItsName) {
  define("{}");
  next.value = parsed(R"({"src-queue": "other"})");
  ASSERT_TRUE(migrate());
  EXPECT_TRUE(old.runs() && next.stores == 0 && omissions.contains("another shovel"));
}

TEST_F(MovedShovel, RunsAtBothEndsIfItsBacklogCannotBeListed) {
  for (const char* keys : {R"({"ack-mode": "no-ack"})", R"({"ack-mode": "on-publish"})",
                           R"({"src-consumer-args": {"x-stream-offset": "next"}})"}) {
    define(keys);
    HandoverPlan plan;
    ASSERT_TRUE(ShovelHandover(context).add_to_plan(plan));
    EXPECT_TRUE(plan.obstacles.size() == 1 && plan.source_changes.empty()) << keys;
    ASSERT_TRUE(migrate());
    EXPECT_TRUE(old.runs() && next.runs() && omissions.contains("both ends")) << keys;
  }
}

TEST_F(MovedShovel, RunsAtBothEndsWhileItsRemoteQueueMayBeAStream) {
  using Answer = Outcome<ProbedQueue>;
  for (const Answer& answer : {Answer(ProbedQueue{.ready_messages = 5, .consumers = 2}),
                               Answer(ProbedQueue{}), Answer(fault("unreachable"))}) {
    remote_queue = answer;
    define("{}");
    ASSERT_TRUE(migrate());
    EXPECT_TRUE(old.runs() && next.runs() && omissions.contains("both ends"));
    remote_queue = ProbedQueue{.consumers = 2};
    ASSERT_TRUE(migrate());
    EXPECT_TRUE(!old.runs() && omissions.empty());
  }
}

TEST_F(MovedShovel, KeepsItsAutoDeleteQueueForTheSourcesPublishers) {
  define(R"({"src-uri": "amqp:///v"})");
  old.listings["/api/queues/v/q"] = parsed(R"({"auto_delete": true})");
  old.listings["/api/queues/v"] = parsed(R"([{"name": "q", "messages": 0}])");
  ASSERT_TRUE(migrate({"v"}));
  EXPECT_TRUE(old.runs() && next.runs() && omissions.contains("may still publish"));
  ASSERT_TRUE(migrate());
  EXPECT_TRUE(!old.runs() && omissions.empty());
}

TEST_F(MovedShovel, IsReportedIfItIsStatic) {
  old.listings["/api/shovels"] = parsed(R"([{"name": "t", "type": "static"}])");
  ASSERT_TRUE(migrate());
  EXPECT_TRUE(omissions.contains("static shovel 't'"));
  old.listings["/api/shovels"] = nullptr;
  old.listings["/api/connections"] = parsed(
      R"([{"name": "<1>", "vhost": "v", "client_properties": {"connection_name": "Shovel t"}}])");
  ASSERT_TRUE(migrate());
  EXPECT_TRUE(omissions.contains("static shovel 't'"));
}

}  // namespace
}  // namespace warren::migration
