#include "broker/federation/exchange/queue_claim.h"

#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <exception>
#include <memory>
#include <optional>
#include <string>

#include "broker/shovel/connection_pool.h"
#include "tests/unit/broker/shovel/model_broker.h"

namespace warren::federation {
namespace {

class QueueClaim : public testing::Test {
 protected:
  void TearDown() override { pool_->close(); }

  // The queue that the cluster with this id gets. All clusters have the same name.
  std::string queue_of(const char* id, QueueTitle title = QueueTitle::none,
                       bool may_rename = true) {
    CommandChannel commands(std::make_shared<shovel::AsyncEvent>(io_.get_executor()), pool_,
                            upstream_.uri(), "test");
    const auto names = UpstreamNames::of({"hub", "/", "x"}, {"site", "/", "x", id}).value();
    std::optional<std::string> queue;
    const auto claim = [&]() -> boost::asio::awaitable<void> {
      const auto claimed = co_await claim_queue(commands, names, title, {}, may_rename);
      queue = claimed ? claimed->queue() : claimed.error();
    };
    boost::asio::co_spawn(io_, claim(), [](const std::exception_ptr&) {});
    while (!queue)
      io_.run_one();
    return queue.value_or("");
  }

  const std::string plain_ = "federation: x -> site";
  boost::asio::io_context io_;
  shovel::ModelBroker upstream_{io_};
  const std::shared_ptr<shovel::ConnectionPool> pool_ =
      std::make_shared<shovel::ConnectionPool>(io_.get_executor(), nullptr);
};

TEST_F(QueueClaim, EachClusterGetsItsOwnQueueEvenWhileTheOthersAreDown) {
  EXPECT_EQ(queue_of("a"), plain_);
  const std::string second = queue_of("b");
  EXPECT_EQ(second, plain_ + "~2");
  EXPECT_EQ(queue_of("c"), plain_ + "~3");
  EXPECT_EQ(queue_of("b"), second);
  EXPECT_EQ(queue_of("a"), plain_);
}

TEST_F(QueueClaim, AStaleConsumerDoesNotCostALinkItsQueue) {
  upstream_.queues[plain_].other_consumers = 1;
  EXPECT_EQ(queue_of("a", QueueTitle::used), plain_);
  EXPECT_EQ(queue_of("a"), plain_);
}

TEST_F(QueueClaim, AConsumerWithoutAClaimKeepsItsQueue) {
  upstream_.queues[plain_].other_consumers = 1;
  EXPECT_NE(queue_of("a"), plain_);
  EXPECT_NE(queue_of("b", QueueTitle::inherited), plain_);
}

TEST_F(QueueClaim, AQueueIsTakenOverOnlyWhileItHasNoConsumer) {
  EXPECT_EQ(queue_of("a"), plain_);
  upstream_.queues[plain_].other_consumers = 1;
  EXPECT_NE(queue_of("b", QueueTitle::inherited), plain_);
  EXPECT_NE(queue_of("c", QueueTitle::used), plain_);
  upstream_.queues[plain_].other_consumers = 0;
  EXPECT_EQ(queue_of("d", QueueTitle::inherited), plain_);
  EXPECT_NE(queue_of("a"), plain_);
}

TEST_F(QueueClaim, BelowLevel6ALinkGetsNoOtherName) {
  EXPECT_EQ(queue_of("a", QueueTitle::none, false), plain_);
  EXPECT_TRUE(queue_of("b", QueueTitle::none, false).contains("enable_feature_flag"));
  upstream_.queues[plain_].other_consumers = 1;
  EXPECT_EQ(queue_of("b", QueueTitle::used, false), plain_);
  EXPECT_EQ(queue_of("a"), plain_);
}

TEST(NamesakeNumbers, OnlyAValidNumberHasAPredecessor) {
  const auto known_as = [](const char* name) {
    return UpstreamNames::of({"hub", "/", "x"}, {"site", "/", "x", "id"}, name).value();
  };
  EXPECT_EQ(known_as("a~b~10").previous().value().known_as(), "a~b~9");
  EXPECT_EQ(known_as("a~2").previous().value().known_as(), "a");
  for (const char* name : {"a", "a~", "~2", "a~1", "a~02", "a~2x", "a~-2", "a~99999999999"})
    EXPECT_FALSE(known_as(name).previous()) << name;
  EXPECT_FALSE(known_as("a~1000").next());
}

}  // namespace
}  // namespace warren::federation
