#include "broker/runtime/limits/memory_retention.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace warren::runtime {
namespace {

class RetainedMemory : public testing::Test {
 public:
  bool after_a_second_with(std::uint64_t mib, bool is_memory_short = false) {
    now += Milliseconds(1000);
    traffic += mib << 20;
    const bool before = retention.retains();
    is_applied = retention.update(now, traffic, is_memory_short);
    EXPECT_TRUE(is_applied || before == retention.retains());
    return retention.retains();
  }

  MemoryRetention retention;
  BootTime now = Milliseconds(60'000);
  std::uint64_t traffic = 0;
  bool is_applied = false;
};

TEST_F(RetainedMemory, IsKeptOnlyWhileTheDiskIsBusy) {
  EXPECT_FALSE(after_a_second_with(0));
  EXPECT_TRUE(after_a_second_with(50));
  EXPECT_TRUE(after_a_second_with(50));
  EXPECT_FALSE(after_a_second_with(8));
  for (int second = 1; second < 10; ++second) {
    EXPECT_FALSE(after_a_second_with(0));
    EXPECT_EQ(is_applied, second < 5) << "the allocator's thread is woken only at first";
  }
}

TEST_F(RetainedMemory, IsReturnedWhenMemoryIsShort) {
  after_a_second_with(0);
  EXPECT_TRUE(after_a_second_with(50));
  EXPECT_FALSE(after_a_second_with(50, /*is_memory_short=*/true));
}

TEST_F(RetainedMemory, IsReturnedFromTimeToTimeUnderConstantLoad) {
  after_a_second_with(0);
  for (int second = 0; second < 100; ++second)
    EXPECT_EQ(after_a_second_with(50), second % 35 < 30) << second;
}

}  // namespace
}  // namespace warren::runtime
