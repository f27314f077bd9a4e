#include "broker/perf/schedule.h"

#include <gtest/gtest.h>

namespace warren::perf {
namespace {

TEST(Schedule, SpacesMessagesEvenlyAfterItsPhase) {
  Schedule schedule(5000, 0.25);
  schedule.start(7);
  EXPECT_EQ(schedule.due_ns(0), 50'007);
  EXPECT_EQ(schedule.due_ns(1), 250'007);
  EXPECT_EQ(schedule.due_ns(5'000'000), 1'000'000'050'007);
}

TEST(Schedule, CountsLatencyFromTheDueTimeOnlyIfTheBrokerBlockedTheProducer) {
  Schedule schedule(1000, 0);
  EXPECT_EQ(schedule.timestamp_ns(1, 9'000'000), 9'000'000);
  schedule.set_blocked(true);
  EXPECT_EQ(schedule.timestamp_ns(1, 9'000'000), 1'000'000);
}

TEST(Schedule, WithoutARateNoMessageIsEarlyOrLate) {
  Schedule schedule(0, 0.5);
  schedule.start(7);
  schedule.set_blocked(true);
  EXPECT_EQ(schedule.due_ns(1000), 7);
  EXPECT_EQ(schedule.timestamp_ns(1000, 99), 99);
}

}  // namespace
}  // namespace warren::perf
