#include <fmt/format.h>
#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <exception>
#include <memory>
#include <optional>
#include <string>

#include "broker/federation/link.h"
#include "broker/shovel/connection_pool.h"
#include "tests/unit/broker/shovel/model_broker.h"

namespace warren::federation {
namespace {

bool cleanup_deletes_queue(bool has_lease, bool is_wanted, bool is_claimed_by_another = false) {
  boost::asio::io_context io;
  shovel::ModelBroker upstream(io);
  const std::string queue = "federation: news -> paris";
  upstream.queues[queue].ready = {"waits"};
  if (is_claimed_by_another) upstream.exchanges[queue + " C"] = {{"alternate-exchange", "other"}};
  const LinkContext context{
      .executor = io.get_executor(),
      .pool = std::make_shared<shovel::ConnectionPool>(io.get_executor(), nullptr),
      .link_account = [](const std::string&) { return amqp_client::Account(); },
      .has_lease = [=] { return has_lease; },
      .record = {.cluster_name = "paris",
                 .vhost = "v",
                 .exchange = "news",
                 .upstream_exchange = "news",
                 .uris = {fmt::format("amqp://u:p@127.0.0.1:{}", upstream.uri().port)},
                 .queue = queue}};
  std::optional<bool> has_succeeded;
  boost::asio::co_spawn(io, clean_up_exchange_link(context, [=] { return is_wanted; }),
                        [&](const std::exception_ptr&, const shovel::Outcome<>& done) {
                          has_succeeded = done.has_value();
                        });
  while (!has_succeeded.has_value())
    io.run_one();
  context.pool->close();
  EXPECT_EQ(has_succeeded, is_claimed_by_another || !upstream.queues.contains(queue));
  return !upstream.queues.contains(queue);
}

TEST(LinkCleanup, DeletesOnlyWithTheLeaseAndWhileItIsWanted) {
  EXPECT_TRUE(cleanup_deletes_queue(true, true));
  EXPECT_FALSE(cleanup_deletes_queue(false, true));
  EXPECT_FALSE(cleanup_deletes_queue(true, false));
}

TEST(LinkCleanup, LeavesAQueueThatAnotherClusterHasClaimed) {
  EXPECT_FALSE(cleanup_deletes_queue(true, true, true));
}

}  // namespace
}  // namespace warren::federation
