#include "broker/shovel/transfer/drain_detector.h"

#include <gtest/gtest.h>

namespace warren::shovel {
namespace {

using enum DrainDetector::Step;
using std::chrono::milliseconds;

constexpr std::uint64_t credit = 1000;
constexpr int never = 100;

struct Source {
  std::uint64_t messages = 0, consumers = 1;
  std::uint64_t delivers = 0;  // a second
  bool had_other_consumers = false;
};

int probes_until_drained(const Source& source) {
  DrainDetector detector(source.had_other_consumers);
  DrainDetector::Time now;
  int asked = 0;
  for (std::uint64_t arrived = 0; asked < never; arrived += source.delivers, ++asked) {
    if (detector.next(now, arrived, arrived + credit) == drained) break;
    detector.on_counts(now, source.messages, source.consumers);
    now += milliseconds(1000);
  }
  return asked;
}

TEST(DrainDetector, AnEmptyQueueIsDrainedAfterOneProbe) {
  EXPECT_EQ(probes_until_drained({}), 1);
  EXPECT_EQ(probes_until_drained({.delivers = 1}), 1)
      << "a trickle does not keep the transfer open";
}

TEST(DrainDetector, ASourceThatUsesItsCreditIsNeverDrained) {
  EXPECT_EQ(probes_until_drained({.delivers = credit}), never);
}

TEST(DrainDetector, AQueueWithMessagesIsSlowWhileAnythingArrives) {
  EXPECT_EQ(probes_until_drained({.messages = 9, .delivers = 1}), never);
  EXPECT_EQ(probes_until_drained({.messages = 9, .consumers = 2, .delivers = 1}), never);
}

TEST(DrainDetector, ASilentQueueWithMessagesGetsHalfAMinute) {
  EXPECT_EQ(probes_until_drained({.messages = 9}), 30);
}

TEST(DrainDetector, AReplyThatCountsNoConsumerIsNotTrusted) {
  EXPECT_EQ(probes_until_drained({.consumers = 0}), 30);
}

TEST(DrainDetector, AnotherConsumerExplainsSilence) {
  EXPECT_EQ(probes_until_drained({.messages = 9, .consumers = 2}), 1);
  EXPECT_EQ(probes_until_drained({.messages = 9, .had_other_consumers = true}), 1);
}

TEST(DrainDetector, DeliveriesHaveTimeToFollowTheAnswer) {
  const DrainDetector::Time asked, answered = asked + milliseconds(5000);
  DrainDetector queue(false), stream(false);
  for (DrainDetector* detector : {&queue, &stream}) {
    ASSERT_EQ(detector->next(asked, 0, credit), probe);
    EXPECT_EQ(detector->next(answered, 0, credit), wait);
  }
  queue.on_counts(answered, 0, 1);
  EXPECT_EQ(queue.next(answered + milliseconds(999), 0, credit), wait);
  EXPECT_EQ(queue.next(answered + milliseconds(1000), 0, credit), drained);
  stream.on_reply(answered);
  EXPECT_EQ(stream.next(answered + milliseconds(99), 0, credit), wait);
  EXPECT_EQ(stream.next(answered + milliseconds(100), 0, credit), drained);
}

}  // namespace
}  // namespace warren::shovel
