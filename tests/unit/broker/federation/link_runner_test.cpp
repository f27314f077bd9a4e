#include "broker/federation/link_runner.h"

#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <utility>

namespace warren::federation {
namespace {

LinkContext context_with_accounts() {
  return {.link_account = [](const auto& vhost) { return amqp_client::Account{vhost, "link"}; },
          .user_account = [](const auto& user) { return amqp_client::Account{user, "user"}; }};
}

Route route_of(const std::string& uri) {
  return choose_route({uri}, "down", context_with_accounts()).value();
}

TEST(LinkRoute, AUriWithoutAVhostMeansTheDownstreams) {
  EXPECT_EQ(route_of("amqp://host").upstream.vhost, "down");
  EXPECT_EQ(route_of("amqp://host/%2F").upstream.vhost, "/");
  EXPECT_EQ(route_of("amqp://host/up").downstream.vhost, "down");
}

TEST(LinkRoute, OnlyAUriWithoutAHostGetsOneOfTheNodesPasswords) {
  EXPECT_EQ(route_of("amqp://localhost/up").upstream.account.password, "");
  EXPECT_EQ(route_of("amqp://anna@localhost/up").upstream.account.password, "");
  EXPECT_EQ(route_of("amqp:///up").upstream.account.user, "up");
  EXPECT_EQ(route_of("amqp://anna@/up").upstream.account.password, "user");
  EXPECT_EQ(route_of("amqp://anna:own@/up").upstream.account.password, "own");
}

TEST(LinkRoute, ACertificateFileMustBeInItsDirectory) {
  EXPECT_FALSE(choose_route({"amqps://host?keyfile=/etc/key"}, "v", context_with_accounts()));
}

TEST(LinkRoute, TheShownUriHasNoSecret) {
  EXPECT_EQ(shown_uri("amqps://anna:secret@host:1/a%2Fb?password=secret"), "amqps://host:1/a%2Fb");
  EXPECT_EQ(shown_uri("amqp://anna:se@cret@host"), "");
}

TEST(LinkRunner, RetriesWithAnotherUriAndKeepsTheLastError) {
  boost::asio::io_context io;
  LinkContext context = context_with_accounts();
  context.executor = io.get_executor();
  LinkRunner runner({.upstream = {.uris = {"amqp://a", "amqp://b"}, .reconnect_delay = {}}},
                    context);
  std::vector<LinkState> states;
  std::string failed_host;
  const auto attempt = [&](Route route) -> boost::asio::awaitable<shovel::Outcome<>> {
    EXPECT_NE(std::exchange(failed_host, route.upstream.host), route.upstream.host);
    states.push_back(runner.status().state);
    if (states.size() == 3) {
      runner.set_running();
      runner.stop();
    }
    co_return shovel::fault("failure {}", states.size());
  };
  boost::asio::co_spawn(io, runner.run(attempt), boost::asio::detached);
  io.run();
  EXPECT_EQ(states, (std::vector{LinkState::starting, LinkState::error, LinkState::error}));
  EXPECT_EQ(runner.status().reason, "");
  EXPECT_EQ(runner.status().last_error, "failure 2");
}

TEST(RecentRate, IsThatOfTheLastCompletePeriod) {
  using std::chrono::seconds;
  RecentRate rate;
  rate.add(10, seconds(101));
  rate.add(5, seconds(106));
  EXPECT_EQ(rate.per_minute(seconds(109)), 120u);
  EXPECT_EQ(rate.per_minute(seconds(110)), 60u);
  EXPECT_EQ(rate.per_minute(seconds(115)), 0u);
}

}  // namespace
}  // namespace warren::federation
