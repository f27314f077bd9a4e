#include "broker/queue/recovery/mark_stride.h"

#include <gtest/gtest.h>

namespace warren::queue {
namespace {

TEST(MarkStrideTest, DoublesOnceForEachAwaitedMarkAndHalvesEachSecond) {
  using namespace std::chrono_literals;
  const DispatcherConfig config;
  MarkStride stride;
  EXPECT_EQ(stride.messages(config, 0s), 1024u);
  Ordinal mark;
  for (const std::uint64_t expected : {1024u, 2048u, 4096u, 8192u, 16384u, 16384u}) {
    stride.on_wait(mark, config, 10s);
    stride.on_wait(mark, config, 10s);
    EXPECT_EQ(stride.messages(config, 10s), expected);
    mark = mark.next(expected);
  }
  EXPECT_EQ(stride.messages(config, 10'999ms), 16384u);
  EXPECT_EQ(stride.messages(config, 12s), 4096u);
  EXPECT_EQ(stride.messages(config, 74s), 1024u);
  stride.on_wait(mark, config, 74s);
  EXPECT_EQ(stride.messages(config, 74s), 1024u) << "one wait after a pause does not widen it";
}

}  // namespace
}  // namespace warren::queue
