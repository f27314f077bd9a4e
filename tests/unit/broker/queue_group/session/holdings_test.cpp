#include "broker/queue_group/session/holdings.h"

#include <gtest/gtest.h>

namespace warren::queue_group {
namespace {

TEST(Holdings, MessagesAreListedInOrderAfterABurstIsSettled) {
  const QueueId id(7);
  Holdings holdings;
  std::vector<queue::Held> all;
  for (std::uint32_t number = 1; number <= 20'000; ++number) {
    all.push_back({{EntryIndex(number / 10), Slot(number % 10)}, {Term(1), number}});
    holdings.add(id, all.back(), 3, ConsumerNumber(1));
  }
  for (; all.size() > 100; all.pop_back())
    ASSERT_TRUE(holdings.take(id, all.back()) == all.back());

  EXPECT_FALSE(holdings.take(QueueId(8), all.back()));
  EXPECT_TRUE(holdings.of_channel(3).at(id) == all);
  EXPECT_TRUE(holdings.claimed().at(0).held == all);
  EXPECT_TRUE(holdings.refuse(all).at(0).held == all);
  EXPECT_TRUE(holdings.empty());
}

}  // namespace
}  // namespace warren::queue_group
