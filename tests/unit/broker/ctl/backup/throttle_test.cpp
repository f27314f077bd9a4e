#include "broker/ctl/backup/throttle.h"

#include <gtest/gtest.h>

namespace warren::ctl::backup {
namespace {

using namespace std::chrono_literals;

struct BackupThrottle : testing::Test {
  // Works in steps of 10 ms, and returns how long the throttle slept between them.
  Clock::duration work(Clock::duration time) {
    slept = {};
    for (auto steps = time / 10ms; steps > 0; --steps) {
      now += 10ms;
      throttle.rest();
    }
    return slept;
  }
  void sleep(Clock::duration time) {
    now += time;
    slept += time;
  }
  std::optional<std::int64_t> count() {
    now += count_takes;
    ++counts;
    messages += is_busy ? 1 : 0;
    return answers ? std::optional(messages) : std::nullopt;
  }

  Clock::time_point now;
  Clock::duration slept{}, count_takes = 2ms;
  bool is_busy = false, answers = true;
  std::int64_t messages = 7, counts = 0;
  Throttle throttle{10,
                    {[this] { return now; }, [this](Clock::duration time) { sleep(time); },
                     [this] { return count(); }}};
};

TEST_F(BackupThrottle, RestsOnlyWhileThereIsTrafficAndNoticesItSoon) {
  EXPECT_EQ(work(5050ms), 0s);
  is_busy = true;
  EXPECT_GT(work(100ms), 0s);
  EXPECT_EQ(work(1s), 9s);
  is_busy = false;
  EXPECT_LE(work(5s), 1s);
}

TEST_F(BackupThrottle, AssumesTrafficWhileTheClusterDoesNotAnswer) {
  answers = false;
  work(100ms);
  EXPECT_EQ(work(1s), 9s);
}

TEST_F(BackupThrottle, DoesNotRestForTheTimeInWhichItWasSuspended) {
  is_busy = true;
  throttle.suspend(true);
  EXPECT_EQ(work(1s), 0s);
  throttle.suspend(false);
  EXPECT_EQ(work(10ms), 90ms);
}

TEST_F(BackupThrottle, SpendsLittleTimeOnSlowCounts) {
  count_takes = 200ms;
  work(60s);
  EXPECT_LT(counts * count_takes, 6s);
}

}  // namespace
}  // namespace warren::ctl::backup
