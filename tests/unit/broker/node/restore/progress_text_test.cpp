#include "broker/node/restore/progress_text.h"

#include <gtest/gtest.h>

#include <chrono>

namespace warren {
namespace {

TEST(RestoreProgress, HasTheShareTheBytesTheRateAndTheTimeLeft) {
  EXPECT_EQ(restore_progress_text({1ULL << 30, 3ULL << 30}, std::chrono::seconds(8)),
            "33 %, 1.0 GiB of 3.0 GiB, 128.0 MiB/s, 16 s left");
  EXPECT_EQ(restore_progress_text({1ULL << 30, 1ULL << 40}, std::chrono::seconds(8)),
            "0 %, 1.0 GiB of 1.0 TiB, 128.0 MiB/s, 2 h 17 min left");
  EXPECT_EQ(restore_time_text(121), "3 min");
}

TEST(RestoreProgress, DividesByNoZero) {
  EXPECT_EQ(restore_progress_text({}, BootTime(0)),
            "100 %, 0.0 KiB of 0.0 KiB, 1.0 KiB/s, 0 s left");
}

}  // namespace
}  // namespace warren
