#include "broker/service/stats/held_messages.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>

namespace warren::service {
namespace {

// A consumer that has held ten messages since minute 100, and a limit of ten minutes.
bool is_stuck_at(int minute, std::optional<std::pair<int, int>> delivered_and_settled = {}) {
  const auto period = [](int at) { return metrics::period_at(std::uint64_t{60'000} * at); };
  ConsumerCounts counts;
  if (delivered_and_settled) {
    counts.last_settled_was_delivered = std::chrono::minutes(delivered_and_settled->first);
    counts.last_settled_in = period(delivered_and_settled->second);
  }
  return is_stuck({10, std::chrono::minutes(100)}, counts, std::chrono::minutes(10),
                  {std::chrono::minutes(minute), period(minute)});
}

TEST(HeldMessages, AConsumerThatSettlesNothingIsStuckAtTheLimit) {
  EXPECT_FALSE(is_stuck_at(109));
  EXPECT_TRUE(is_stuck_at(110));
  EXPECT_TRUE(is_stuck_at(117, {{100, 105}}));
}

TEST(HeldMessages, AConsumerThatWorksThroughALargePrefetchIsNotStuck) {
  EXPECT_FALSE(is_stuck_at(160, {{100, 159}}));
}

TEST(HeldMessages, AConsumerThatSettlesOnlyLaterMessagesIsStuck) {
  EXPECT_TRUE(is_stuck_at(117, {{117, 117}}));
}

TEST(RecentCount, ReportsTheLastCompletePeriod) {
  using metrics::Period;
  RecentCount count;
  count.add(Period(10));
  count.add(Period(10));
  EXPECT_EQ(count.before(Period(10)), 0u);
  EXPECT_EQ(count.before(Period(11)), 2u);
  count.add(Period(11));
  EXPECT_EQ(count.before(Period(11)), 2u);
  EXPECT_EQ(count.before(Period(13)), 0u);
  count.add(Period(13));
  EXPECT_EQ(count.before(Period(13)), 0u);
}

}  // namespace
}  // namespace warren::service
