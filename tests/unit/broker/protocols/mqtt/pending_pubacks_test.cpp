#include "broker/protocols/mqtt/pending_pubacks.h"

#include <gtest/gtest.h>

namespace warren::mqtt {

TEST(PendingPubacks, ALaterResultWaitsForAnEarlierOne) {
  PendingPubacks pending;
  const service::PublishTag first = pending.add(9);
  pending.resolve(pending.add(3), ReasonCode::no_matching_subscribers);
  EXPECT_FALSE(pending.take());

  pending.resolve(first, ReasonCode::success);
  EXPECT_EQ(pending.take().value().packet_id, 9);
  pending.resolve(pending.add(4), ReasonCode::success);
  EXPECT_EQ(pending.take().value().reason, ReasonCode::no_matching_subscribers);
  EXPECT_EQ(pending.take().value().packet_id, 4);
  EXPECT_FALSE(pending.take());
}

}  // namespace warren::mqtt
