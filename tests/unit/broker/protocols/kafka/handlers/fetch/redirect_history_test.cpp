#include "broker/protocols/kafka/handlers/fetch/redirect_history.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>

#include "broker/catalog/topics/topic_directory.h"

namespace warren::kafka {
namespace {

class RedirectHistoryTest : public testing::Test {
 protected:
  // Redirects the consumer, which returns after `away`. The result is how long it is then served.
  Milliseconds pause_after_return(Milliseconds away, std::uint64_t progress = 0) {
    history_.note_redirect(stream_, offset_, now_);
    now_ += away;
    offset_ = offset_.next(progress);
    Milliseconds pause{0};
    for (; !history_.admits(stream_, offset_, now_); now_ += step_, pause += step_)
      history_.forget_old(now_);
    return pause;
  }

  const QueueId stream_{7};
  const Milliseconds step_{1000};
  RedirectHistory history_;
  Ordinal offset_{5};
  BootTime now_{0};
};

TEST_F(RedirectHistoryTest, AConsumerThatHasMadeProgressIsRedirectedAtOnce) {
  EXPECT_TRUE(history_.admits(stream_, offset_, now_));
  EXPECT_EQ(pause_after_return(step_), RedirectHistory::first_pause);
  EXPECT_EQ(pause_after_return(step_, 1), Milliseconds(0));
}

TEST_F(RedirectHistoryTest, ThePauseBeginsWithTheReturnAndDoubles) {
  Milliseconds expected = RedirectHistory::first_pause;
  for (int attempt = 0; attempt < 10; ++attempt) {
    EXPECT_EQ(pause_after_return(Milliseconds(60'000)), expected);
    expected = std::min(2 * expected, RedirectHistory::longest_pause);
  }
}

TEST_F(RedirectHistoryTest, ThePauseIsShortAgainAfterTheConsumerHasLeft) {
  pause_after_return(step_);
  now_ += Milliseconds(300'000);
  EXPECT_EQ(pause_after_return(step_), RedirectHistory::first_pause);
}

TEST_F(RedirectHistoryTest, AFullHistoryAdmitsNoNewStreamUntilItHasForgottenOthers) {
  for (std::uint64_t id = 100; id < 100 + catalog::max_topic_partitions; ++id)
    history_.note_redirect(QueueId(id), offset_, now_);
  EXPECT_FALSE(history_.admits(stream_, offset_, now_));
  now_ += Milliseconds(600'000);
  history_.forget_old(now_);
  EXPECT_TRUE(history_.admits(stream_, offset_, now_));
}

}  // namespace
}  // namespace warren::kafka
