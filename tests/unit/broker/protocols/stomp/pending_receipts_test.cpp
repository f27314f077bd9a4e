#include "broker/protocols/stomp/pending_receipts.h"

#include <gtest/gtest.h>

namespace warren::stomp {
namespace {

using service::PublishResult;

TEST(PendingReceipts, ALaterResultWaitsForTheEarlierOne) {
  PendingReceipts receipts;
  const service::PublishTag first = receipts.push("first");
  receipts.resolve(receipts.push(""), PublishResult::refused);
  EXPECT_FALSE(receipts.first_result());
  receipts.resolve(first, PublishResult::accepted);
  EXPECT_EQ(receipts.first_result(), PublishResult::accepted);
  receipts.pop();
  EXPECT_EQ(receipts.first_id(), "");
  EXPECT_EQ(receipts.first_result(), PublishResult::refused);
  receipts.pop();
  EXPECT_EQ(receipts.bytes(), 0u);
}

TEST(PendingReceipts, MemoryStaysBoundedIfItIsNeverEmpty) {
  PendingReceipts receipts;
  for (service::PublishTag tag = 1; tag < 1000; ++tag) {
    ASSERT_EQ(receipts.push(std::to_string(tag)), tag);
    if (tag <= 5) continue;
    ASSERT_EQ(receipts.first_id(), std::to_string(tag - 5));
    receipts.pop();
    ASSERT_LT(receipts.bytes(), 100u);
  }
}

}  // namespace
}  // namespace warren::stomp
