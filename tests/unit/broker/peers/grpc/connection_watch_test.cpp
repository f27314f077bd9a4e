#include "broker/peers/grpc/connection_watch.h"

#include <gtest/gtest.h>

#include <chrono>

namespace warren::peers {
namespace {

using std::chrono::milliseconds;
constexpr ConnectionWatch::Time start{std::chrono::hours(1)};

TEST(ConnectionWatch, GivesAChannelThatDoesNotConnectItsTime) {
  ConnectionWatch watch;
  watch.began(start);
  EXPECT_FALSE(watch.is_spent(start + ConnectionWatch::patience - milliseconds(1)));
  EXPECT_TRUE(watch.is_spent(start + ConnectionWatch::patience));
}

TEST(ConnectionWatch, KeepsReconnecting) {
  ConnectionWatch watch;
  watch.began(start);
  const auto again = start + ConnectionWatch::patience;
  ASSERT_TRUE(watch.is_spent(again));
  watch.began(again);
  EXPECT_FALSE(watch.is_spent(again + milliseconds(1)));
  EXPECT_TRUE(watch.is_spent(again + ConnectionWatch::patience));
}

TEST(ConnectionWatch, KeepsAConnectionForAsLongAsItLasts) {
  ConnectionWatch watch;
  watch.began(start);
  watch.connected();
  const auto lost = start + std::chrono::hours(24);
  EXPECT_FALSE(watch.is_spent(lost));
  watch.lost(lost);
  EXPECT_FALSE(watch.is_spent(lost + ConnectionWatch::patience - milliseconds(1)));
  EXPECT_TRUE(watch.is_spent(lost + ConnectionWatch::patience));
}

TEST(ConnectionWatch, TriesThatFailDoNotPutOffANewChannel) {
  ConnectionWatch watch;
  watch.began(start);
  for (auto at = start; at < start + ConnectionWatch::patience; at += milliseconds(100))
    watch.lost(at);
  EXPECT_TRUE(watch.is_spent(start + ConnectionWatch::patience));
}

TEST(ConnectionWatch, HurriesOnceTheNodeHasCalled) {
  ConnectionWatch watch;
  watch.began(start);
  watch.on_call();
  const auto soon = start + ConnectionWatch::patience_when_called;
  EXPECT_FALSE(watch.is_spent(soon - milliseconds(1)));
  ASSERT_TRUE(watch.is_spent(soon));
  watch.began(soon);
  EXPECT_FALSE(watch.is_spent(soon + ConnectionWatch::patience_when_called));
  EXPECT_TRUE(watch.is_spent(soon + 2 * ConnectionWatch::patience_when_called));
}

TEST(ConnectionWatch, GivesASlowNetworkItsTimeAfterACallToo) {
  ConnectionWatch watch;
  auto now = start;
  watch.began(now);
  watch.on_call();
  for (int channel = 0; channel < 10; ++channel) {
    now += ConnectionWatch::patience;
    watch.began(now);
  }
  EXPECT_FALSE(watch.is_spent(now + ConnectionWatch::patience - milliseconds(1)));
}

TEST(ConnectionWatch, WaitsLongerAfterAFailedHandshakeUntilItConnects) {
  ConnectionWatch watch;
  watch.began(start, /*follows_failed_handshake=*/true);
  watch.on_call();
  const auto end = start + ConnectionWatch::patience_for_handshake;
  EXPECT_FALSE(watch.is_spent(end - milliseconds(1)));
  EXPECT_TRUE(watch.is_spent(end));
  watch.connected();
  watch.lost(end);
  EXPECT_TRUE(watch.is_spent(end + ConnectionWatch::patience));
}

TEST(ConnectionWatch, RemembersACallThatCameBeforeTheLoss) {
  ConnectionWatch watch;
  watch.began(start);
  watch.connected();
  watch.on_call();
  EXPECT_FALSE(watch.is_spent(start + std::chrono::hours(1)));
  watch.lost(start + std::chrono::hours(1));
  EXPECT_TRUE(
      watch.is_spent(start + std::chrono::hours(1) + ConnectionWatch::patience_when_called));
}

}  // namespace
}  // namespace warren::peers
