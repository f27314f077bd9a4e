#include "broker/history/sample_clock.h"

#include <gtest/gtest.h>

#include "tests/unit/broker/history/recording.h"

namespace warren::history {
namespace {

using namespace std::chrono_literals;
constexpr std::uint64_t midnight_ms = midnight.value * metrics::period_ms, hour_ms = 3'600'000;

TEST(SampleClock, AWrongClockYieldsToTheMedian) {
  SampleClock clock;
  clock.on_peer(NodeId(2), midnight_ms, 10s);
  clock.on_peer(NodeId(3), midnight_ms, 10s);
  EXPECT_EQ(clock.time_ms(midnight_ms + 2300, 12s), midnight_ms + 2300) << "close enough";
  EXPECT_EQ(clock.time_ms(midnight_ms + hour_ms, 12s), midnight_ms + 2000);
  EXPECT_EQ(clock.time_ms(midnight_ms - hour_ms, 12s), midnight_ms + 2000);
  EXPECT_EQ(clock.time_ms(midnight_ms - hour_ms, 60s), midnight_ms - hour_ms) << "they are gone";
}

TEST(SampleClock, OneWrongPeerChangesNothing) {
  SampleClock clock;
  clock.on_peer(NodeId(2), midnight_ms + hour_ms, 10s);
  clock.on_peer(NodeId(3), midnight_ms, 10s);
  EXPECT_EQ(clock.time_ms(midnight_ms, 10s), midnight_ms);
}

TEST(SampleClock, AJumpAheadAgesNothingAtOnce) {
  SampleClock clock;
  const Period far = midnight.next(50 * week);
  EXPECT_EQ(clock.aging_time(midnight, {}, 10s), midnight);
  EXPECT_EQ(clock.aging_time(far, {}, 15s), midnight.next(2));
  EXPECT_EQ(clock.aging_time(midnight.next(2), {}, 20s), midnight.next(2));
  EXPECT_EQ(SampleClock().aging_time(far, midnight, 10s), midnight) << "nor does it at a start";
}

TEST(SampleClock, AgingCatchesUpAfterAnOutage) {
  SampleClock clock;
  clock.aging_time(midnight.next(hour), midnight, 10s);
  EXPECT_EQ(clock.aging_time(midnight.next(2 * hour), {}, 10s + 1h), midnight.next(2 * hour));
}

TEST(SampleClock, ARunHasOneSampleInEachPeriod) {
  using enum SampleStep;
  EXPECT_EQ(sample_step(midnight_ms + 1, {}), begin_run);
  EXPECT_EQ(sample_step(midnight_ms + 3000, {}), wait);
  EXPECT_EQ(sample_step(midnight_ms + 4999, midnight), wait);
  EXPECT_EQ(sample_step(midnight_ms + 7000, midnight), continue_run);
  EXPECT_EQ(sample_step(midnight_ms + 10'001, midnight), begin_run);
  EXPECT_EQ(sample_step(midnight_ms - 4999, midnight), begin_run);
}

}  // namespace
}  // namespace warren::history
