#include "broker/queue_group/read_window.h"

#include <gtest/gtest.h>

namespace warren::queue_group {
namespace {

TEST(ReadWindow, IsWideOnlyWhileEntriesAreSmall) {
  ReadWindow window;
  for (int i = 0; i < 32; ++i) {
    EXPECT_EQ(window.size(16), 16u);
    window.on_read(16u << 10);
  }
  EXPECT_EQ(window.size(16), 64u);
  window.on_read(1u << 20);
  EXPECT_EQ(window.size(16), 16u);
}

}  // namespace
}  // namespace warren::queue_group
