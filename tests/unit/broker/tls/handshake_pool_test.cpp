#include "broker/tls/handshake_pool.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <optional>

#include "tests/support/no_new_threads.h"

namespace warren::tls {
namespace {

TEST(HandshakePool, ANewHandshakeWaitsForAPermitButLaterStepsDoNot) {
  std::promise<HandshakePool::Permit> first;
  std::promise<void> later;
  std::promise<bool> second;
  std::atomic<bool> released = false;
  HandshakePool pool(1, 1);
  pool.begin([&](const HandshakePool::Permit& permit) { first.set_value(permit); });
  pool.begin([&](const HandshakePool::Permit&) { second.set_value(released); });
  HandshakePool::Permit held = first.get_future().get();
  pool.proceed([&] { later.set_value(); });
  later.get_future().wait();
  released = true;
  held.reset();
  EXPECT_TRUE(second.get_future().get());
}

TEST(HandshakePool, StartsItsThreadsLaterIfTheSystemRefusesThem) {
  std::promise<void> ran;
  std::optional<NoNewThreads> limit(std::in_place);
  HandshakePool pool(2, 1);
  EXPECT_FALSE(pool.start_threads());
  limit.reset();
  ASSERT_TRUE(pool.start_threads());
  pool.proceed([&] { ran.set_value(); });
  ran.get_future().wait();
}

}  // namespace
}  // namespace warren::tls
