#include "raft/replay_pace.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace warren::raft {
namespace {

// Returns the bytes that are sent in 1,000 ticks, in messages of 500 bytes, at a rate of 100 a
// tick.
double sent_beside(std::uint64_t growth_per_tick) {
  ReplayPace pace;
  double sent = 0;
  for (std::uint64_t tick = 1; tick <= 1000; ++tick) {
    pace.on_growth(growth_per_tick);
    pace.tick(100, Index(tick));
    for (; pace.allows(); sent += 500)
      pace.on_sent(500);
  }
  return sent;
}

TEST(ReplayPace, IsTheRateOrTwiceTheGrowth) {
  EXPECT_NEAR(sent_beside(1), 100'000, 1000);
  EXPECT_NEAR(sent_beside(125), 250'000, 1000);
  EXPECT_NEAR(sent_beside(5000), 10'000'000, 1000);
}

TEST(ReplayPace, EndsWhenNothingIsCommittedWithoutTheFollower) {
  ReplayPace pace;
  pace.tick(100, Index(1));
  pace.on_sent(1'000'000);
  int ticks = 0;
  for (; !pace.allows(); ++ticks)
    pace.tick(100, Index(1));
  EXPECT_EQ(ticks, 20);
}

}  // namespace
}  // namespace warren::raft
