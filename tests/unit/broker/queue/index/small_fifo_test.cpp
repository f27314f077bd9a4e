#include "broker/queue/index/small_fifo.h"

#include <gtest/gtest.h>

namespace warren::queue {
namespace {

TEST(SmallFifo, KeepsItsOrderAtEverySize) {
  SmallFifo<std::size_t> fifo;
  for (std::size_t count = 0; count < 12; ++count) {
    for (std::size_t i = 0; i < count; ++i)
      fifo.push_back(i);
    ASSERT_EQ(fifo.size(), count);
    for (std::size_t i = 0; i <= count; ++i) {
      EXPECT_EQ(fifo.partition_point([i](std::size_t item) { return item < i; }), i);
    }
    for (std::size_t i = 0; i < count; ++i) {
      EXPECT_EQ(fifo.front(), i);
      EXPECT_EQ(fifo.back(), count - 1);
      fifo.pop_front();
    }
    EXPECT_TRUE(fifo.empty());
  }
}

TEST(SmallFifo, IsReusableAfterClear) {
  SmallFifo<int> fifo;
  fifo.push_back(1);
  fifo.push_back(2);
  fifo.clear();
  fifo.push_back(3);
  ASSERT_EQ(fifo.size(), 1u);
  EXPECT_EQ(fifo[0], 3);
}

}  // namespace
}  // namespace warren::queue
