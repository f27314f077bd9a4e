#include "broker/shovel/transfer_engine.h"

#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <list>

#include "tests/unit/broker/amqp_client/fake_broker.h"
#include "tests/unit/broker/shovel/model_broker.h"

namespace warren::shovel {
namespace {

// Each job transfers the queue NAME to the queue NAME-out, on the connections of one pool.
class SharedTransferTest : public testing::Test {
 protected:
  struct Job {
    explicit Job(SharedTransferTest& test)
        : engine(test.io_.get_executor(), test.budget_, test.pool_) {}
    TransferEngine engine;
    TransferRequest request;
    std::uint64_t transferred = 0;
    std::string result;  // the error or "done", once it has ended
  };

  void TearDown() override {
    for (Job& job : jobs_)
      job.engine.abort();
    EXPECT_TRUE(wait_for([&] {
      return broker_.connections() == 0 &&
             std::ranges::none_of(jobs_, [](const Job& job) { return job.result.empty(); });
    }));
    EXPECT_EQ(pool_->connections(), 0u);
    jobs_.clear();
    EXPECT_EQ(budget_->used_bytes + budget_->spooled_bytes + budget_->backlogged, 0u);
    EXPECT_EQ(broker_.violations, 0);
  }

  bool wait_for(const std::function<bool()>& condition) {
    return amqp_client::run_until(io_, condition);
  }

  // Returns the bodies.
  std::deque<std::string> fill(const std::string& queue, int count, std::size_t size = 8) {
    std::deque<std::string> bodies;
    for (int number = 0; number < count; ++number)
      bodies.emplace_back(std::to_string(number)).resize(size, '.');
    broker_.queues[queue].ready = bodies;
    return bodies;
  }

  Job& start(const std::string& queue, TransferRequest request = {}) {
    Job& job = jobs_.emplace_back(*this);
    job.request = std::move(request);
    job.request.queue = queue;
    job.request.forwards = [queue, filter = job.request.forwards](Message& message) {
      message.routing_key = queue + "-out";
      return !filter || filter(message);
    };
    job.request.on_transferred = [&job](std::uint64_t more) { job.transferred += more; };
    restart(job);
    return job;
  }

  void restart(Job& job) {
    job.result.clear();
    asio::co_spawn(io_, attempt(job, broker_.uri()), asio::detached);
  }

  static asio::awaitable<void> attempt(Job& job, Uri uri) {
    Outcome<> done = co_await job.engine.open(uri, uri, "test");
    if (done) done = without_value(co_await job.engine.transfer(job.request));
    co_await job.engine.disconnect();
    job.result = done ? "done" : done.error();
  }

  asio::io_context io_;
  ModelBroker broker_{io_};
  std::shared_ptr<Budget> budget_ = std::make_shared<Budget>(Budget{1u << 20, testing::TempDir()});
  std::shared_ptr<ConnectionPool> pool_ = std::make_shared<ConnectionPool>(io_.get_executor());
  std::list<Job> jobs_;
};

TEST_F(SharedTransferTest, ManyTransfersShareOneConnectionForEachSide) {
  std::deque<std::string> bodies;
  for (int number = 0; number < 20; ++number) {
    bodies = fill(std::to_string(number), 10, number % 2 == 0 ? 8 : 70'000);
    start(std::to_string(number));
  }
  for (Job& job : jobs_)
    ASSERT_TRUE(wait_for([&] { return job.transferred == 10; })) << job.result;
  EXPECT_TRUE(broker_.queues["19-out"].ready == bodies);
  EXPECT_EQ(broker_.connections_ever(), 2u);
}

TEST_F(SharedTransferTest, TheBrokersChannelMaxOpensFurtherConnections) {
  broker_.channel_max = 3;
  for (int number = 0; number < 7; ++number) {
    fill(std::to_string(number), 1);
    start(std::to_string(number));
  }
  for (Job& job : jobs_)
    ASSERT_TRUE(wait_for([&] { return job.transferred == 1; })) << job.result;
  EXPECT_EQ(broker_.connections_ever(), 6u);
}

TEST_F(SharedTransferTest, AChannelErrorEndsOnlyItsOwnTransfer) {
  fill("healthy", 0);
  Job& healthy = start("healthy");
  Job& failing = start("missing");
  for (int attempt = 0; attempt < 3; ++attempt) {
    if (attempt > 0) restart(failing);
    ASSERT_TRUE(wait_for([&] { return !failing.result.empty(); }));
    EXPECT_EQ(failing.result, "the source: NOT_FOUND");
  }
  fill("healthy", 5);
  broker_.go_on();
  EXPECT_TRUE(wait_for([&] { return healthy.transferred == 5 && broker_.channels() == 2; }));
  EXPECT_EQ(broker_.connections_ever(), 2u);
}

TEST_F(SharedTransferTest, ATransferThatClosedTheConnectionGetsOneOfItsOwn) {
  Job& fatal = start("fatal");
  ASSERT_TRUE(wait_for([&] { return !fatal.result.empty(); }));
  fill("healthy", 0);
  Job& healthy = start("healthy");
  ASSERT_TRUE(wait_for([&] { return healthy.engine.is_consuming(); }));
  restart(fatal);
  ASSERT_TRUE(wait_for([&] { return !fatal.result.empty(); }));
  EXPECT_EQ(fatal.result, "the source: INTERNAL_ERROR");
  fill("healthy", 5);
  broker_.go_on();
  EXPECT_TRUE(wait_for([&] { return healthy.transferred == 5; })) << healthy.result;
}

TEST_F(SharedTransferTest, AStalledTransferSpoolsItsDeliveriesAndDelaysNoOther) {
  const auto bodies = fill("stalled", 300, 10'000);
  broker_.queues["stalled-out"].withholds_confirms = true;
  Job& stalled = start("stalled");
  ASSERT_TRUE(wait_for([&] { return budget_->spooled_bytes > 2'500'000; }));
  fill("healthy", 100);
  Job& healthy = start("healthy");
  ASSERT_TRUE(wait_for([&] { return healthy.transferred == 100; }));
  EXPECT_LE(budget_->used_bytes, budget_->total_bytes);
  EXPECT_TRUE(broker_.queues["stalled"].acknowledged.empty());
  broker_.queues["stalled-out"].withholds_confirms = false;
  broker_.go_on();
  ASSERT_TRUE(wait_for([&] { return stalled.transferred == 300; }));
  EXPECT_TRUE(broker_.queues["stalled-out"].ready == bodies);
}

TEST_F(SharedTransferTest, ALargeSpoolLowersThePrefetchAndKeepsTheOrder) {
  const auto bodies = fill("large", 220, 100'000);
  broker_.queues["large-out"].withholds_confirms = true;
  Job& job = start("large", {.window = 200});
  ASSERT_TRUE(wait_for([&] { return broker_.queues["large"].prefetches.size() == 2; }));
  EXPECT_EQ(broker_.queues["large"].prefetches, (std::vector<std::uint16_t>{200, 3}));
  broker_.queues["large-out"].withholds_confirms = false;
  broker_.go_on();
  ASSERT_TRUE(wait_for([&] { return job.transferred == 220; }));
  EXPECT_TRUE(broker_.queues["large-out"].ready == bodies);
}

TEST_F(SharedTransferTest, AnAbortedTransferReturnsItsMessagesAndItsChannels) {
  fill("healthy", 0);
  start("healthy");
  const auto bodies = fill("aborted", 100, 10'000);
  broker_.queues["aborted-out"].withholds_confirms = true;
  Job& aborted = start("aborted");
  ASSERT_TRUE(wait_for([&] { return budget_->spooled_bytes > 0; }));
  aborted.engine.abort();
  ASSERT_TRUE(wait_for([&] { return broker_.channels() == 2; }));
  EXPECT_TRUE(broker_.queues["aborted"].ready == bodies);
  EXPECT_EQ(broker_.connections(), 2u);
}

TEST_F(SharedTransferTest, SkippedMessagesAreAcknowledgedInTurnButNotPublished) {
  fill("q", 4, 1);
  broker_.queues["q-out"].withholds_confirms = true;
  Job& job =
      start("q", {.forwards = [](Message& message) { return message.body.memory() == "1"; }});
  ASSERT_TRUE(wait_for([&] {
    return broker_.queues["q-out"].ready.size() == 1 && !broker_.queues["q"].acknowledged.empty();
  }));
  EXPECT_EQ(broker_.queues["q"].acknowledged, std::vector<std::string>{"0"});
  broker_.queues["q-out"].withholds_confirms = false;
  broker_.go_on();
  ASSERT_TRUE(wait_for([&] { return broker_.queues["q"].acknowledged.size() == 4; }));
  EXPECT_EQ(job.transferred, 1u);
}

TEST_F(SharedTransferTest, EarlyAckModesAcknowledgeOneWindowWithoutConfirms) {
  for (const AckMode mode : {AckMode::on_publish, AckMode::no_ack}) {
    const std::string name = std::to_string(std::to_underlying(mode));
    const auto bodies = fill(name, 50);
    broker_.queues[name + "-out"].withholds_confirms = true;
    Job& job = start(name, {.window = 10, .ack_mode = mode});
    ASSERT_TRUE(wait_for([&] { return broker_.queues[name].ready.size() == 30; }));
    EXPECT_EQ(broker_.queues[name].acknowledged.size(), 10u);
    broker_.queues[name + "-out"].withholds_confirms = false;
    broker_.go_on();
    ASSERT_TRUE(wait_for([&] { return job.transferred == 50; }));
    EXPECT_EQ(broker_.queues[name + "-out"].ready, bodies);
  }
}

TEST_F(SharedTransferTest, TheConsumerExistsOnlyWhileThereIsDemand) {
  const auto bodies = fill("q", 200);
  bool has_demand = false;
  std::uint64_t backlog = 0;
  Job& job = start("q", {.consumer_tag = "mine",
                         .window = 5,
                         .has_demand = [&] { return has_demand; },
                         .on_backlog = [&](std::uint64_t ready) { backlog = ready; }});
  ASSERT_TRUE(wait_for([&] { return backlog == 200; }));
  const ModelBroker::Queue& queue = broker_.queues["q"];
  EXPECT_TRUE(queue.prefetches.empty());
  while (job.transferred < 200) {
    has_demand = true;
    job.engine.event().notify();
    ASSERT_TRUE(wait_for([&] { return queue.consumer_tag == "mine"; }));
    has_demand = false;
    job.engine.event().notify();
    ASSERT_TRUE(wait_for(
        [&] { return queue.consumer_tag.empty() && job.transferred + queue.ready.size() == 200; }));
  }
  EXPECT_GT(queue.prefetches.size(), 1u);
  EXPECT_EQ(broker_.queues["q-out"].ready, bodies);
  job.engine.request_stop();
  ASSERT_TRUE(wait_for([&] { return !job.result.empty(); }));
  EXPECT_EQ(job.result, "done");
}

TEST_F(SharedTransferTest, ClosingThePoolFailsItsTransfers) {
  fill("q", 0);
  Job& job = start("q");
  ASSERT_TRUE(wait_for([&] { return job.engine.is_consuming(); }));
  pool_->close();
  ASSERT_TRUE(wait_for([&] { return !job.result.empty(); }));
  EXPECT_EQ(job.result, "the source: stopped");
}

}  // namespace
}  // namespace warren::shovel
