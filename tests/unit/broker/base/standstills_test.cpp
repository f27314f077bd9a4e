#include "broker/base/standstills.h"

#include <gtest/gtest.h>

namespace warren {
namespace {

// The wall clock went on from 1000 to 1500, and from 2500 to 2570.
Standstills two_standstills() {
  Standstills both;
  both.add({Stamp(1000), 500});
  both.add({Stamp(2000), 70});
  return both;
}

TEST(Standstills, ATimeIsShiftedOnlyByThoseBeforeIt) {
  const Standstills both = two_standstills();
  for (const auto& [group, wall] :
       {std::pair(0U, 0U), {1000, 1000}, {1001, 1501}, {2000, 2500}, {2001, 2571}, {9000, 9570}}) {
    EXPECT_EQ(both.to_wall(Stamp(group)), Stamp(wall));
    EXPECT_EQ(both.to_group(Stamp(wall)), Stamp(group));
  }
  EXPECT_EQ(both.total_ms(), 570u);
  EXPECT_EQ(both.resumed_at(), Stamp(2001));
}

TEST(Standstills, AWallTimeWithinOneIsTheFirstTimeAfterIt) {
  const Standstills both = two_standstills();
  EXPECT_EQ(both.to_group(Stamp(1001)), Stamp(1001));
  EXPECT_EQ(both.to_group(Stamp(1500)), Stamp(1001));
  EXPECT_EQ(both.to_group(Stamp(2540)), Stamp(2001));
}

TEST(Standstills, TheHighestTimeDoesNotWrapAround) {
  EXPECT_EQ(two_standstills().to_wall(Stamp(UINT64_MAX - 1)), Stamp(UINT64_MAX));
}

TEST(Standstills, KnowTheirEarlierTotals) {
  for (const std::uint64_t ms : {0U, 500U, 570U})
    EXPECT_TRUE(two_standstills().was_total(ms)) << ms;
  for (const std::uint64_t ms : {1U, 70U, 571U})
    EXPECT_FALSE(two_standstills().was_total(ms)) << ms;
}

TEST(Standstills, NoneChangeNothing) {
  EXPECT_EQ(no_standstills.to_wall(Stamp(7)), Stamp(7));
  EXPECT_EQ(no_standstills.to_group(Stamp(7)), Stamp(7));
  EXPECT_EQ(no_standstills.resumed_at(), Stamp());
}

}  // namespace
}  // namespace warren
