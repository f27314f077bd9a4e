#include "broker/cluster/catch_up/time_left.h"

#include <gtest/gtest.h>

namespace warren::cluster {
namespace {

using namespace std::chrono_literals;

TEST(TimeLeft, IsUnknownUntilTheNodeGains) {
  TimeLeft left;
  EXPECT_EQ(left.seconds(), std::nullopt);
  left.add({{GroupId(1), 1000}}, 0s);
  EXPECT_EQ(left.seconds(), std::nullopt);
  left.add({{GroupId(1), 1100}}, 2s);
  EXPECT_EQ(left.seconds(), std::nullopt);
  left.add({{GroupId(1), 800}}, 4s);
  EXPECT_EQ(left.seconds(), 16u);
}

TEST(TimeLeft, GroupsThatFinishOrBeginDoNotChangeTheSpeed) {
  TimeLeft left;
  left.add({{GroupId(1), 100}, {GroupId(2), 500}}, 0s);
  left.add({{GroupId(2), 500}, {GroupId(3), 1500}}, 1s);
  EXPECT_EQ(left.bytes(), 2000u);
  EXPECT_EQ(left.seconds(), 20u);
}

TEST(TimeLeft, AStallOfAMinuteRemovesTheEstimate) {
  TimeLeft left;
  left.add({{GroupId(1), 1000}}, 0s);
  for (auto now = 2s; now <= 60s; now += 2s)
    left.add({{GroupId(1), 500}}, now);
  EXPECT_EQ(left.seconds(), 60u);
  left.add({{GroupId(1), 500}}, 62s);
  EXPECT_EQ(left.seconds(), std::nullopt);
}

}  // namespace
}  // namespace warren::cluster
