#include "broker/cluster/repair/scrub_pace.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>

namespace warren::cluster {
namespace {

TEST(ScrubPace, TheRateRisesSoThatAPassTakesTwoDays) {
  constexpr std::uint64_t terabyte = 1'000'000'000'000;
  EXPECT_EQ(scrub_bytes_per_s(terabyte), 8u << 20);
  EXPECT_EQ(10 * terabyte / scrub_bytes_per_s(10 * terabyte) / 3600, 48u);
  EXPECT_EQ(scrub_bytes_per_s(100 * terabyte), 128u << 20);
}

TEST(ScrubPace, OnlyALargeStoreMakesUpForSlowReads) {
  using std::chrono::milliseconds;
  constexpr std::uint64_t large = std::uint64_t{1} << 50, piece = 2u << 20;
  EXPECT_EQ(scrub_pause(0, piece, milliseconds(10)), milliseconds(251));
  EXPECT_EQ(scrub_pause(large, piece, milliseconds(10)), milliseconds(6));
  EXPECT_EQ(scrub_pause(large, piece, milliseconds(100)), milliseconds(4));
}

TEST(ScrubPace, APassBeginsAtLeastOnceAWeek) {
  using std::chrono::days, std::chrono::hours, std::chrono::minutes, std::chrono::seconds;
  EXPECT_EQ(scrub_rest(seconds(1)), minutes(1));
  EXPECT_EQ(scrub_rest(hours(1)), hours(9));
  EXPECT_EQ(scrub_rest(days(2)), days(5));
  EXPECT_EQ(scrub_rest(days(9)), minutes(1));
}

}  // namespace
}  // namespace warren::cluster
