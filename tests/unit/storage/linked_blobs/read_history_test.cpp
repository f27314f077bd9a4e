#include "storage/linked_blobs/read_history.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace warren::storage {
namespace {

TEST(ReadHistory, ALargeValueIsReadDirectlyUnlessItWasReadRecently) {
  ReadHistory history;
  const std::chrono::steady_clock::time_point start;
  EXPECT_FALSE(history.should_read_directly({0, 20'000}, start));
  EXPECT_TRUE(history.should_read_directly({20'000, 90'000}, start));
  EXPECT_TRUE(history.should_read_directly({90'000, 160'000}, start));
  EXPECT_FALSE(history.should_read_directly({20'000, 90'000}, start + std::chrono::seconds(10)));
  EXPECT_TRUE(history.should_read_directly({20'000, 90'000}, start + std::chrono::minutes(1)));
}

TEST(ReadHistory, SequentialReadersMakeFewRequestsAndWasteAtMostAThird) {
  constexpr std::uint64_t size = 10'000;
  ReadHistory history;
  std::uint64_t read = 0, requested = 0, requests = 0;
  for (std::uint64_t at = 0; at < 500 * size; at += size)
    for (const std::uint64_t begin : {at, at + 1000 * size}) {
      const FileRange range = history.range_to_prefetch({begin, begin + size});
      read += size;
      requested += range.size();
      requests += range.size() > 0 ? 1 : 0;
      ASSERT_GE(requested, read);
      ASSERT_LE(requested, read * 4 / 3);
    }
  EXPECT_LT(requests, 150u);
}

TEST(ReadHistory, ValuesThatOvertakeEachOtherStillFormOneRun) {
  constexpr std::uint64_t size = 10'000;
  ReadHistory history;
  std::uint64_t prefetched_end = 0, requests = 0;
  for (std::uint64_t at = 0; at < 500; at += 4)
    for (const std::uint64_t number : {at + 1, at + 3, at, at + 2}) {
      const FileRange range = history.range_to_prefetch({number * size, (number + 1) * size});
      // What the page cache already has costs the disk nothing.
      requests += range.end > prefetched_end ? 1 : 0;
      prefetched_end = std::max(prefetched_end, range.end);
    }
  EXPECT_LT(requests, 75u);
  EXPECT_LE(prefetched_end, 500 * size + (256u << 10));
}

}  // namespace
}  // namespace warren::storage
