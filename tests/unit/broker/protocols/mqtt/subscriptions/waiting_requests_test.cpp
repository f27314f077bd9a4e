#include "broker/protocols/mqtt/subscriptions/waiting_requests.h"

#include <gtest/gtest.h>

namespace warren::mqtt {
namespace {

TEST(WaitingRequests, ABatchEndsBeforeASubscriptionIsNamedAgain) {
  WaitingRequests waiting;
  waiting.add(Subscribe{1, 0, {{"a/b", {}}, {"a/b", {}}}});
  waiting.add(Unsubscribe{2, {"c"}});
  waiting.add(Unsubscribe{3, {"d", "a.b"}});
  waiting.add(Subscribe{4, 0, {{"c", {}}}});
  waiting.add(Subscribe{5, 0, {{"d", {}}}});
  for (const PacketId last : std::initializer_list<PacketId>{2, 4, 5})
    EXPECT_EQ(waiting.take_batch(false).back().packet_id, last);
  EXPECT_TRUE(waiting.empty());
}

TEST(WaitingRequests, BatchesAndTheWholeQueueAreBounded) {
  WaitingRequests waiting;
  std::size_t added = 0;
  for (; !waiting.is_full(); ++added)
    waiting.add(Subscribe{1, 0, {{std::to_string(added), {}}}});
  EXPECT_GT(added, 10'000u);
  const std::size_t taken = waiting.take_batch(false).size();
  EXPECT_GT(taken, 1'000u);
  EXPECT_LT(taken, 2'000u);
  EXPECT_FALSE(waiting.is_full());
}

TEST(WaitingRequests, ARequestAboveTheSizeOfABatchIsTakenAlone) {
  WaitingRequests waiting;
  waiting.add(Unsubscribe{1, std::vector<std::string_view>(filters_per_packet_limit, "a")});
  waiting.add(Unsubscribe{2, {"b"}});
  EXPECT_EQ(waiting.take_batch(false).size(), 1u);
}

}  // namespace
}  // namespace warren::mqtt
