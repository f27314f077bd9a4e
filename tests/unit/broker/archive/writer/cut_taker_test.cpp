// The simulation takes the cuts.
#include "broker/archive/writer/cut_taker.h"

#include <gtest/gtest.h>

#include "broker/archive/setting.h"

namespace warren::archive {
namespace {

TEST(ArchiveCutTaker, ShortHoldsTakeATwentiethOfTheTime) {
  EXPECT_EQ(CutTaker::rest_after(Milliseconds(100)), Milliseconds(2000));
  EXPECT_EQ(CutTaker::rest_after(Milliseconds(3)), Milliseconds(60));
}

TEST(ArchiveCutTaker, OneSpoiltCutBetweenTheLongestHoldsMakesNoGap) {
  const Milliseconds hold = Config().longest_hold;
  EXPECT_LT(2 * CutTaker::rest_after(hold) + hold, Setting().gap_time());
}

}  // namespace
}  // namespace warren::archive
