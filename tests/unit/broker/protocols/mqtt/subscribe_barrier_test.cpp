#include "broker/protocols/mqtt/subscribe_barrier.h"

#include <gtest/gtest.h>

#include "tests/support/manual_reactor.h"

namespace warren::mqtt {
namespace {

// The subscribers are on another reactor than the publisher.
class SubscribeBarrierTest : public testing::Test {
 protected:
  std::unique_ptr<PendingFilters::Registration> subscribe(std::vector<std::string> filters) {
    auto registration = std::make_unique<PendingFilters::Registration>(
        *copies[1], RequestedFilters{"/", std::move(filters)});
    reactor.run();
    return registration;
  }

  warren::test::ManualReactor reactor;
  PendingFilters::Copies copies = PendingFilters::create({&reactor, &reactor});
  int wake_ups = 0;
  SubscribeBarrier barrier{*copies[0], [this] { ++wake_ups; }};
};

TEST_F(SubscribeBarrierTest, OtherTopicsAndVirtualHostsDoNotWait) {
  const auto pending = subscribe({"a/+"});
  EXPECT_FALSE(barrier.must_wait("/", "b/1"));
  EXPECT_FALSE(barrier.must_wait("other", "a/1"));
  EXPECT_TRUE(barrier.must_wait("/", "a/1"));
}

TEST_F(SubscribeBarrierTest, WaitsForAllEarlierFiltersButNotForLaterOnes) {
  auto first = subscribe({"a", "#"}), second = subscribe({"+"});
  ASSERT_TRUE(barrier.must_wait("/", "a"));
  second.reset();
  const auto later = subscribe({"a"});
  EXPECT_TRUE(barrier.is_waiting());
  first.reset();
  reactor.run();
  ASSERT_EQ(wake_ups, 1);
  EXPECT_FALSE(barrier.must_wait("/", "a"));
  EXPECT_TRUE(barrier.must_wait("/", "a"));
}

TEST_F(SubscribeBarrierTest, ASlowSubscribeStopsDelayingPublishers) {
  const auto pending = subscribe({"a"});
  ASSERT_TRUE(barrier.must_wait("/", "a"));
  reactor.wait(max_pending_time);
  EXPECT_FALSE(barrier.is_waiting());
  EXPECT_TRUE(copies[0]->empty() && copies[1]->empty());
}

TEST_F(SubscribeBarrierTest, FiltersBeyondTheLimitAreIgnored) {
  const auto many = subscribe(std::vector<std::string>(max_pending_filters - 1, "a"));
  const auto more = subscribe({"b", "c"});
  EXPECT_FALSE(barrier.must_wait("/", "c"));
  EXPECT_TRUE(barrier.must_wait("/", "b"));
}

TEST_F(SubscribeBarrierTest, APublisherMayCloseWhileItWaits) {
  const auto pending = subscribe({"a"});
  auto closing = std::make_unique<SubscribeBarrier>(*copies[1], [this] { ++wake_ups; });
  ASSERT_TRUE(closing->must_wait("/", "a"));
  closing.reset();
  reactor.wait(max_pending_time);
  EXPECT_EQ(wake_ups, 0);
}

TEST_F(SubscribeBarrierTest, DisablingEndsTheWaitAndPreventsFurtherOnes) {
  const auto pending = subscribe({"a"});
  ASSERT_TRUE(barrier.must_wait("/", "a"));
  barrier.disable();
  EXPECT_FALSE(barrier.must_wait("/", "a"));
  reactor.wait(max_pending_time);
  EXPECT_FALSE(barrier.is_waiting());
  EXPECT_EQ(wake_ups, 0);
}

TEST_F(SubscribeBarrierTest, ConstantSubscribingTakesATwentiethOfAPublishersTime) {
  constexpr int rounds = 1000, initial_burst = 10;
  for (int round = 0; round < rounds; ++round) {
    const auto pending = subscribe({"a"});
    barrier.must_wait("/", "a");
    reactor.hang(max_pending_time / initial_burst);
  }
  EXPECT_NEAR(wake_ups, initial_burst + rounds / 20.0, 1);
}

}  // namespace
}  // namespace warren::mqtt
