#include "broker/runtime/spawn.h"

#include <gtest/gtest.h>

#include <future>
#include <stdexcept>

#include "broker/runtime/log.h"

namespace warren::runtime {
namespace {

boost::asio::awaitable<void> quiet() {
  co_return;
}

boost::asio::awaitable<void> throwing() {
  throw std::runtime_error("from a library");
  co_return;
}

TEST(Spawn, CountsACoroutineUntilItEnds) {
  Reactor reactor("test");
  std::promise<void> ended;
  spawn(reactor, "quiet", quiet(), [&] { ended.set_value(); });
  ended.get_future().wait();
  reactor.stop();
  EXPECT_EQ(reactor.running_coroutines(), 0u);
}

boost::asio::awaitable<void> report(const bool* flag, std::promise<bool>* seen) {
  seen->set_value(*flag);
  co_return;
}

TEST(Spawn, StartsAfterTheTasksThatWerePostedBefore) {
  for (int round = 0; round < 200; ++round) {
    bool has_run = false;
    std::promise<bool> seen;
    Reactor reactor("test");
    std::promise<void> started;
    reactor.post([&] { started.set_value(); });
    started.get_future().wait();
    reactor.post([&] { has_run = true; });
    spawn(reactor, "report", report(&has_run, &seen));
    ASSERT_TRUE(seen.get_future().get());
  }
}

TEST(Spawn, SurvivesALibrarysException) {
  log_set_up({.console_level = LogLevel::none});
  Reactor reactor("test");
  std::promise<void> ended;
  spawn(reactor, "throwing", throwing(), [&] { ended.set_value(); });
  ended.get_future().wait();
  reactor.stop();
  EXPECT_EQ(reactor.running_coroutines(), 0u);
}

}  // namespace
}  // namespace warren::runtime
