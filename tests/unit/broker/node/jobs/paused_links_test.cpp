// The jobs of a restored node. Every URI is without a host, so each attempt to connect reaches the
// fixture.
#include <gtest/gtest.h>

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <future>
#include <thread>

#include "broker/catalog/level_6.h"
#include "broker/catalog/policy/policy_settings.h"
#include "broker/catalog/restored_cluster.h"
#include "broker/jobs/claim.h"
#include "broker/node/jobs/link_jobs.h"
#include "broker/node/jobs/shovel_jobs.h"
#include "broker/node/shovels/static_shovels.h"
#include "broker/shovel/claim_names.h"
#include "broker/shovel/connection_pool.h"
#include "tests/unit/broker/cluster/lane/lane_fixture.h"

namespace warren {
namespace {

class PausedLinks : public testing::Test {
 protected:
  PausedLinks() {
    for (std::uint32_t level = 2; level <= catalog::level_6.value; ++level)
      cluster.run(catalog::RaiseLevel{catalog::Level(level)});
    settings.node_name = self.node;
    status.self = NodeId(1);
    status.incarnation = cluster.incarnation();
    status.routes_until = never;
    put(catalog::paused_links_parameter, "1");
    const jobs::SlotTable table{1, {{self, 1, jobs::Slots().set()}}};
    put(catalog::link_slots_parameter, table.text());
  }
  ~PausedLinks() override {
    on_reactor([this] {
      links.reset();
      static_shovels.reset();
      shovels.reset();
      pool->close();
    });
    reactor.stop();
  }

  void change(const catalog::Command& command) {
    cluster.run(command);
    status.set_catalog(cluster.snapshot());
  }
  void put(const std::string& name, const std::string& value) {
    change(catalog::PutParameter{"", catalog::internal_component, name, value});
  }
  void on_reactor(const std::function<void()>& work) {
    std::promise<void> done;
    reactor.post([&] {
      work();
      done.set_value();
    });
    done.get_future().wait();
  }

  // A job that has been started is a coroutine from then on.
  void expect_to_connect_only_after_resuming(const std::function<void()>& poll) {
    for (int round = 0; round < 3; ++round) {
      on_reactor(poll);
      EXPECT_EQ(reactor.running_coroutines(), 0u);
    }
    EXPECT_EQ(attempts, 0);
    change(
        catalog::DeleteParameter{"", catalog::internal_component, catalog::paused_links_parameter});
    for (const BootTime limit = reactor.now() + std::chrono::seconds(20); attempts == 0;) {
      ASSERT_LT(reactor.now(), limit);
      on_reactor(poll);
      std::this_thread::yield();
    }
  }

  shovel::ConnectInProcess connector() {
    return [this](const auto&) {
      ++attempts;
      return fail(ReplyCode::internal_error, "there is no broker");
    };
  }
  shovel::Shovel::LocalBroker local_broker() {
    return {[](shovel::Uri uri) { return uri; }, connector(), "",
            [](const auto&, const auto&) { return false; }, budget};
  }
  void make_links() {
    const auto account = [](const std::string&) { return amqp_client::Account{"user", "word"}; };
    links.emplace(LinkJobs::Parts{reactor, settings, status, wire, *writer},
                  federation::LinkContext{.executor = reactor.io().get_executor(),
                                          .budget = budget,
                                          .pool = pool,
                                          .link_account = account,
                                          .user_account = account,
                                          .catalog = [this] { return status.catalog(); },
                                          .has_lease = [] { return true; }});
  }
  void define_link() {
    change(catalog::DeclareExchange{"/", "events", "topic", true});
    change(catalog::PutParameter{"/", federation::upstream_component, "far",
                                 R"({"uri":"amqp:///far","warren-local-access":true})"});
    change(catalog::command_of({.vhost = "/",
                                .name = "federate",
                                .pattern = "^events$",
                                .definition = {{"federation-upstream", "longstr", "far"}}}));
  }

  queue_group::CatalogFixture cluster{1};
  const jobs::Owner self{"node1", cluster.incarnation().value};
  config::Settings settings;
  cluster::NodeStatus status;
  std::atomic<int> attempts = 0;
  runtime::Reactor reactor{"jobs"};
  cluster::RecordingWorld wire{reactor};
  NodeDefinitions definitions{status, reactor};  // every write fails
  const std::shared_ptr<CatalogWriter> writer =
      std::make_shared<CatalogWriter>(reactor, definitions);
  const std::shared_ptr<shovel::Budget> budget =
      std::make_shared<shovel::Budget>(shovel::Budget{1u << 20});
  const std::shared_ptr<shovel::ConnectionPool> pool =
      std::make_shared<shovel::ConnectionPool>(reactor.io().get_executor(), connector());
  std::optional<ShovelJobs> shovels;
  std::optional<StaticShovels> static_shovels;
  std::optional<LinkJobs> links;
};

TEST_F(PausedLinks, ADynamicShovelWaits) {
  change(catalog::PutParameter{
      "/", shovel::component, "move",
      R"({"src-uri":"amqp://","src-queue":"from","dest-uri":"amqp://","dest-queue":"to"})"});
  put(shovel::claim_name("/", "move"), jobs::Claim{self}.text());
  shovels.emplace(reactor, *writer, local_broker());
  expect_to_connect_only_after_resuming([this] { shovels->poll(*status.catalog(), {self}); });
}

TEST_F(PausedLinks, AStaticShovelWaits) {
  settings.static_shovels["move"] = R"([{source, [{uris, ["amqp://"]}, {queue, <<"from">>}]},
                                        {destination, [{uris, ["amqp://"]}]}])";
  on_reactor(
      [this] { static_shovels.emplace(reactor, settings, *status.catalog(), local_broker()); });
  expect_to_connect_only_after_resuming(
      [this] { static_shovels->report(*status.catalog(), self, *writer); });
}

TEST_F(PausedLinks, ThePositionsOfOtherNodesStaticShovelsStay) {
  const std::string claim = shovel::static_claim_name("node2", "move");
  put(claim, jobs::Claim{{"node2", 1}}.text());
  put(shovel::position_name(claim), "{}");
  on_reactor([&] {
    static_shovels.emplace(reactor, settings, *status.catalog(), local_broker());
    static_shovels->report(*status.catalog(), self, *writer);
    EXPECT_FALSE(writer->is_writing(shovel::position_name(claim)));
    change(
        catalog::DeleteParameter{"", catalog::internal_component, catalog::paused_links_parameter});
    static_shovels->report(*status.catalog(), self, *writer);
    EXPECT_TRUE(writer->is_writing(shovel::position_name(claim)));
  });
}

TEST_F(PausedLinks, ALinkWaitsAndIsListedAsPaused) {
  define_link();
  make_links();
  on_reactor([this] {
    for (const auto& rows : {links->owned_links(""), links->all_links("", {})}) {
      ASSERT_EQ(rows.size(), 1u);
      EXPECT_EQ(rows.front().status, "paused");
      EXPECT_TRUE(rows.front().reason.contains("resume_links"));
    }
  });
  expect_to_connect_only_after_resuming([this] { links->poll(); });
  on_reactor([this] { EXPECT_NE(links->owned_links("").at(0).status, "paused"); });
}

TEST_F(PausedLinks, TheUpstreamQueueOfADeletedLinkIsNotCleanedUp) {
  define_link();
  auto record =
      federation::LinkRecord::of(federation::links_of(*status.catalog()).begin()->second, "test");
  record.upstream_cluster = "far";
  record.queue = "federation: events -> test:/:events";
  put(record.name(), record.text());
  change(catalog::DeletePolicy{"/", "federate"});
  make_links();
  expect_to_connect_only_after_resuming([this] { links->poll(); });
}

}  // namespace
}  // namespace warren
