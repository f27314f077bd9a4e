#include "broker/inspect/node/ages/stuck_consumers.h"

#include <gtest/gtest.h>

namespace warren::inspect {
namespace {

TEST(StuckConsumers, EachQueueKeepsItsWorstConsumerAndCountsAll) {
  const std::vector<StuckConsumer> worst =
      worst_of_each_queue({{.queue_id = QueueId(1), .held_ms = 5, .consumers = 2, .tag = "a"},
                           {.queue_id = QueueId(2), .held_ms = 9, .tag = "b"},
                           {.queue_id = QueueId(1), .held_ms = 7, .tag = "c"}});
  ASSERT_EQ(worst.size(), 2u);
  EXPECT_EQ(worst[0].tag, "b");
  EXPECT_EQ(worst[1].tag, "c");
  EXPECT_EQ(worst[1].consumers, 3u);
}

}  // namespace
}  // namespace warren::inspect
