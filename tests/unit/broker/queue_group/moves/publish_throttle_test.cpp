#include "broker/queue_group/moves/publish_throttle.h"

#include <gtest/gtest.h>

#include <vector>

namespace warren::queue_group {
namespace {

std::vector<queue::ClientCommand> throttled_batch(QueueId queue) {
  queue::Publish publish;
  publish.queues = {queue};
  return {publish};
}

TEST(PublishThrottle, OnlyTheMovingQueuesPublishesWaitAndOnlyWhileTheCopyAdvances) {
  const QueueId moving(1), other(2);
  PublishThrottle throttle;
  throttle.allow(moving, PublishThrottle::message_cost, Milliseconds(200));
  EXPECT_TRUE(throttle.admits(throttled_batch(moving)));
  EXPECT_FALSE(throttle.admits(throttled_batch(moving)));
  EXPECT_TRUE(throttle.admits(throttled_batch(other)));

  throttle.tick(Milliseconds(199));
  EXPECT_FALSE(throttle.admits(throttled_batch(moving)));
  throttle.tick(Milliseconds(200));
  EXPECT_TRUE(throttle.admits(throttled_batch(moving)));
}

}  // namespace
}  // namespace warren::queue_group
