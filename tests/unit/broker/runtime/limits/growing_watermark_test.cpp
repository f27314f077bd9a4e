#include "broker/runtime/limits/growing_watermark.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace warren::runtime {
namespace {

class GrowingWatermarkTest : public testing::Test {
 protected:
  // All sizes are in MiB. Returns the watermark.
  std::uint64_t with(std::uint64_t index, std::uint64_t resident, std::uint64_t cap = 40'000) {
    watermark_.update({index << 20, resident << 20, cap << 20});
    return watermark_.bytes() >> 20;
  }

  GrowingWatermark watermark_{384u << 20, false};
};

TEST_F(GrowingWatermarkTest, ASmallIndexLeavesItUnchanged) {
  EXPECT_EQ(with(12, 300), 384u);
  EXPECT_FALSE(watermark_.covers_index());
}

TEST_F(GrowingWatermarkTest, FollowsTheIndexButNotALeak) {
  EXPECT_EQ(with(1024, 1200), 384u + 1280);
  EXPECT_TRUE(watermark_.covers_index());
  EXPECT_EQ(with(1024, 9000), 384u + 1280);
  EXPECT_EQ(watermark_.base(), 384u << 20);
}

TEST_F(GrowingWatermarkTest, StaysWithinACapThatChanges) {
  EXPECT_EQ(with(1024, 1200, 1000), 1000u);
  EXPECT_FALSE(watermark_.covers_index());
  EXPECT_EQ(with(1024, 1200, 2000), 384u + 1280);
  EXPECT_EQ(with(1024, 1200, 300), 384u);
}

TEST_F(GrowingWatermarkTest, FallsOnlyAsTheResidentMemoryDoes) {
  with(1024, 1216);
  EXPECT_EQ(with(0, 1216), 1216u + 192);
  EXPECT_EQ(with(0, 608), 608u + 192);
  EXPECT_EQ(with(0, 900), 608u + 192);
  EXPECT_EQ(with(0, 200), 384u);
}

TEST_F(GrowingWatermarkTest, AFixedOneNeverGrows) {
  with(1024, 1200);
  watermark_.fix(500u << 20);
  EXPECT_EQ(with(1024, 1200), 500u);
  EXPECT_TRUE(watermark_.is_index_large());
  watermark_.fix(0);
  EXPECT_EQ(with(1024, 1200), 0u);
  EXPECT_FALSE(watermark_.is_index_large());
}

TEST_F(GrowingWatermarkTest, WarnsBeforeItReachesTheCap) {
  for (const std::uint64_t cap : {614u, 4900u, 40'000u}) {
    with(cap / 5, 0, cap);
    EXPECT_FALSE(watermark_.is_index_large()) << cap;
    with((cap / 3) + 1, 0, cap);
    EXPECT_TRUE(watermark_.is_index_large()) << cap;
  }
  EXPECT_LT(with(154, 0, 614), 614u);
  EXPECT_TRUE(watermark_.is_index_large());
}

TEST_F(GrowingWatermarkTest, TheCacheGrowsOnlyIntoRoomThatTheIndexLeaves) {
  watermark_ = GrowingWatermark(384u << 20, true);
  EXPECT_EQ(with(1024, 0), 384u + 1280 + 320);
  EXPECT_EQ(watermark_.cache_bytes(), 320u << 20);
  EXPECT_EQ(with(1024, 0, 1700), 1700u);
  EXPECT_EQ(watermark_.cache_bytes(), 36u << 20);
  with(10'240, 0);
  EXPECT_EQ(watermark_.cache_bytes(), 960u << 20);
}

}  // namespace
}  // namespace warren::runtime
