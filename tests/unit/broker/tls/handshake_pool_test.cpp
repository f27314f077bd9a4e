#include "broker/tls/handshake_pool.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>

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

}  // namespace
}  // namespace warren::tls
