#include "broker/inspect/node/ledger/recent_losses.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <utility>
#include <vector>

namespace warren::inspect {
namespace {

using std::chrono::seconds;

RecentLosses::Loss lost_letters(std::uint64_t queue, std::uint64_t count = 1) {
  return {QueueId(queue), LossKind::dead_letters_lost, count};
}

TEST(RecentLosses, ALossIsReportedUntilAMinuteAfterTheLastOne) {
  RecentLosses losses;
  losses.note(lost_letters(1, 2), seconds(0));
  losses.note(lost_letters(1, 3), seconds(50));
  EXPECT_EQ(losses.current(seconds(109)).at(0).messages, 5u);
  EXPECT_TRUE(losses.current(seconds(110)).empty());
  losses.note(lost_letters(1), seconds(111));
  EXPECT_EQ(losses.current(seconds(111)).at(0).messages, 1u);
}

TEST(RecentLosses, OnlyALongWaitIsReported) {
  RecentLosses losses;
  const RecentLosses::Loss retry{QueueId(1), LossKind::dead_letters_waiting};
  for (int second = 0; second < 10; ++second) {
    EXPECT_FALSE(losses.note(retry, seconds(second)));
    EXPECT_TRUE(losses.current(seconds(second)).empty());
  }
  EXPECT_TRUE(losses.note(retry, seconds(10)));
  EXPECT_EQ(losses.current(seconds(14)).size(), 1u);
  EXPECT_TRUE(losses.current(seconds(15)).empty());
}

TEST(RecentLosses, QueuesThatKeepLosingTakeTurnsInTheLog) {
  RecentLosses losses;
  std::vector<std::pair<int, std::uint64_t>> lines;
  for (int second = 0; second < 605; ++second)
    for (const std::uint64_t queue : {1, 2, 3})
      if (losses.note(lost_letters(queue), seconds(second))) lines.emplace_back(second, queue);
  EXPECT_EQ(lines, (decltype(lines){{0, 1}, {10, 2}, {20, 3}, {600, 1}}));
}

TEST(RecentLosses, ItsSizeIsBoundedAndEndedLossesMakeRoom) {
  RecentLosses losses;
  for (std::uint64_t queue = 1; queue <= RecentLosses::max_entries + 5; ++queue)
    losses.note(lost_letters(queue), seconds(0));
  EXPECT_EQ(losses.current(seconds(0)).size(), RecentLosses::max_entries);
  losses.note(lost_letters(5000), seconds(60));
  EXPECT_EQ(losses.current(seconds(60)).at(0).queue, QueueId(5000));
}

}  // namespace
}  // namespace warren::inspect
