#include "broker/queue_group/reads/pace_credits.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>

namespace warren::queue_group {
namespace {

// A page has 100 records of 1,000 bytes.
std::size_t exempt_of_page(PaceCredits& credits, std::uint64_t first, std::uint64_t stream_end,
                           QueueId stream = QueueId(1)) {
  return credits.exempt_bytes(
      {stream, Ordinal(first), Ordinal(first + 100), Ordinal(stream_end), 100'000}, BootTime(10));
}

TEST(PaceCredits, AReaderIsExemptByAsMuchAsItsStreamGrows) {
  PaceCredits credits;
  EXPECT_EQ(exempt_of_page(credits, 0, 9000), 0u);
  EXPECT_EQ(exempt_of_page(credits, 100, 9000), 0u);
  EXPECT_EQ(exempt_of_page(credits, 200, 9150), 100'000u);
  EXPECT_EQ(exempt_of_page(credits, 300, 9150), 50'000u);
  EXPECT_EQ(exempt_of_page(credits, 400, 9150), 0u);
}

TEST(PaceCredits, EachReaderOfAStreamGetsItsWholeGrowth) {
  PaceCredits credits;
  exempt_of_page(credits, 5000, 9000);
  exempt_of_page(credits, 0, 9000);
  EXPECT_EQ(exempt_of_page(credits, 100, 9020), 20'000u);
  EXPECT_EQ(exempt_of_page(credits, 5100, 9020), 20'000u);
  EXPECT_EQ(exempt_of_page(credits, 6000, 20'000, QueueId(2)), 0u);
}

TEST(PaceCredits, AnIdleReaderIsForgotten) {
  PaceCredits credits;
  exempt_of_page(credits, 0, 9000);
  credits.forget_idle(BootTime(11));
  EXPECT_EQ(exempt_of_page(credits, 100, 9500), 0u);
}

}  // namespace
}  // namespace warren::queue_group
