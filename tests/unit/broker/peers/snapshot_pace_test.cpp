#include "broker/peers/snapshot_pace.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>

namespace warren::peers {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t piece = SnapshotPace::initial_rate / 100;  // 10 ms worth

class SnapshotPaceTest : public testing::Test {
 protected:
  SnapshotPace pace;
  SnapshotPace::Time now = SnapshotPace::Time() + 1h;
};

TEST_F(SnapshotPaceTest, NobodyWaitsSoNothingIsHeldBack) {
  for (int i = 0; i < 100; ++i)
    EXPECT_EQ(pace.next(piece, false, now), now);
}

TEST_F(SnapshotPaceTest, BesideClientsTheRateIsSteadyWhateverSendingTook) {
  pace.next(piece, false, now);
  const auto begin = now;
  for (int i = 0; i < 1000; ++i)
    now = std::max(now + 3ms, pace.next(piece, true, now + 3ms));
  EXPECT_GE(now - begin, 9900ms);
  EXPECT_LE(now - begin, 10100ms);
}

// A follower shares one pace among all leaders that send to it.
TEST_F(SnapshotPaceTest, StreamsThatShareOneHaveTheRateTogether) {
  const auto begin = now;
  std::array<SnapshotPace::Time, 3> streams{now, now, now};
  for (int i = 0; i < 1000; ++i) {
    auto& next = *std::ranges::min_element(streams);
    now = next;
    next = pace.next(piece, true, now);
  }
  EXPECT_GE(now - begin, 9800ms);
  EXPECT_LE(now - begin, 10100ms);
}

TEST_F(SnapshotPaceTest, ClientsThatSendNowAndThenCount) {
  const auto begin = now;
  for (int i = 0; i < 1000; ++i)
    now = std::max(now, pace.next(piece, i % 20 == 0, now));
  EXPECT_GE(now - begin, 9800ms);
  now += 1s;
  EXPECT_EQ(pace.next(piece, false, now), now) << "they have gone";
}

TEST_F(SnapshotPaceTest, SuchClientsAlsoCountAtALowRate) {
  pace.set_rate(SnapshotPace::initial_rate / 30);
  const auto begin = now;
  for (int i = 0; i < 100; ++i)
    now = std::max(now, pace.next(piece, i % 20 == 0, now));
  EXPECT_GE(now - begin, 29s);
}

TEST_F(SnapshotPaceTest, ANewRateAppliesToARunningTransfer) {
  for (int i = 0; i < 100; ++i)
    now = pace.next(piece, true, now);
  pace.set_rate(10 * SnapshotPace::initial_rate);
  const auto begin = now;
  for (int i = 0; i < 1000; ++i)
    now = pace.next(piece, true, now);
  EXPECT_GE(now - begin, 990ms);
  EXPECT_LE(now - begin, 1010ms);
}

TEST_F(SnapshotPaceTest, TimeLostIsNotMadeUpForByABurst) {
  pace.next(piece, true, now);
  now += 60s;  // the receiver's disk stalled
  int at_once = 0;
  while (pace.next(piece, true, now) <= now)
    ++at_once;
  EXPECT_LE(at_once, 10);
}

}  // namespace
}  // namespace warren::peers
