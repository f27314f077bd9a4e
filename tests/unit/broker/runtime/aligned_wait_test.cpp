#include "broker/runtime/aligned_wait.h"

#include <gtest/gtest.h>

namespace warren::runtime {
namespace {

TEST(AlignedWait, EndsAtTheNextMultipleOfThePeriod) {
  EXPECT_EQ(aligned_wait(Milliseconds(500), 7001), Milliseconds(499));
  EXPECT_EQ(aligned_wait(Milliseconds(500), 7499), Milliseconds(1));
}

TEST(AlignedWait, IsAWholePeriodAtAMultiple) {
  EXPECT_EQ(aligned_wait(Milliseconds(500), 7500), Milliseconds(500));
}

}  // namespace
}  // namespace warren::runtime
