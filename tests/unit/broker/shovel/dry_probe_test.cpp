#include "broker/shovel/dry_probe.h"

#include <gtest/gtest.h>

namespace warren::shovel {
namespace {

using enum DryProbe::Step;
using std::chrono::milliseconds;

constexpr std::uint64_t credit = 1000;
constexpr int never = 100;

struct Source {
  std::uint64_t messages = 0, consumers = 1;
  std::uint64_t delivers = 0;  // a second
  bool had_rivals = false;
};

int questions_until_dry(const Source& source) {
  DryProbe probe(source.had_rivals);
  DryProbe::Time now;
  int asked = 0;
  for (std::uint64_t arrived = 0; asked < never; arrived += source.delivers, ++asked) {
    if (probe.next(now, arrived, arrived + credit) == dry) break;
    probe.on_counts(now, source.messages, source.consumers);
    now += milliseconds(1000);
  }
  return asked;
}

TEST(DryProbe, AnEmptyQueueIsDryAfterOneQuestion) {
  EXPECT_EQ(questions_until_dry({}), 1);
  EXPECT_EQ(questions_until_dry({.delivers = 1}), 1) << "a trickle does not keep the visit open";
}

TEST(DryProbe, ASourceThatUsesItsCreditIsNeverDry) {
  EXPECT_EQ(questions_until_dry({.delivers = credit}), never);
}

TEST(DryProbe, AQueueWithMessagesIsSlowWhileAnythingArrives) {
  EXPECT_EQ(questions_until_dry({.messages = 9, .delivers = 1}), never);
  EXPECT_EQ(questions_until_dry({.messages = 9, .consumers = 2, .delivers = 1}), never);
}

TEST(DryProbe, ASilentQueueWithMessagesGetsHalfAMinute) {
  EXPECT_EQ(questions_until_dry({.messages = 9}), 30);
}

TEST(DryProbe, AnAnswerWithoutTheAskersOwnConsumerIsNone) {
  EXPECT_EQ(questions_until_dry({.consumers = 0}), 30);
}

TEST(DryProbe, ARivalExplainsSilence) {
  EXPECT_EQ(questions_until_dry({.messages = 9, .consumers = 2}), 1);
  EXPECT_EQ(questions_until_dry({.messages = 9, .had_rivals = true}), 1);
}

TEST(DryProbe, DeliveriesHaveTimeToFollowTheAnswer) {
  const DryProbe::Time asked, answered = asked + milliseconds(5000);
  DryProbe queue(false), stream(false);
  for (DryProbe* probe : {&queue, &stream}) {
    ASSERT_EQ(probe->next(asked, 0, credit), ask);
    EXPECT_EQ(probe->next(answered, 0, credit), wait);
  }
  queue.on_counts(answered, 0, 1);
  EXPECT_EQ(queue.next(answered + milliseconds(999), 0, credit), wait);
  EXPECT_EQ(queue.next(answered + milliseconds(1000), 0, credit), dry);
  stream.on_answer(answered);
  EXPECT_EQ(stream.next(answered + milliseconds(99), 0, credit), wait);
  EXPECT_EQ(stream.next(answered + milliseconds(100), 0, credit), dry);
}

}  // namespace
}  // namespace warren::shovel
