#include "broker/protocols/kafka/handlers/fetch/fetch_plan.h"

#include <gtest/gtest.h>

namespace warren::kafka {
namespace {

class FetchPlanning : public testing::Test {
 protected:
  using Backlog = queue_group::Backlog;
  using Shares = std::vector<FetchShare>;

  // The partition has the offsets from 5 to below 20, and its reader is at 10.
  PartitionState& add(std::uint32_t first_row, std::uint32_t backlog, std::uint32_t limit = 1000,
                      Backlog kind = Backlog::whole) {
    positions.push_back({Ordinal(10), limit});
    states.push_back({.stream = QueueId(states.size() + 1),
                      .extent = queue_group::LogExtent{.first = Ordinal(5),
                                                       .end = Ordinal(20),
                                                       .first_row_bytes = first_row,
                                                       .backlog_bytes = backlog,
                                                       .backlog = kind}});
    return states.back();
  }
  Shares plan(std::size_t budget, std::size_t start = 0) const {
    return plan_fetch(states, positions, start, budget);
  }
  FetchProgress progress() const {
    FetchProgress sum;
    for (std::size_t i = 0; i < states.size(); ++i)
      sum.add(states[i], positions[i].offset);
    return sum;
  }
  std::int64_t due_after_ms(std::uint64_t min_bytes, bool awaits_group = false) const {
    FetchProgress sum = progress();
    sum.awaits_group = awaits_group;
    return sum.due_after(min_bytes, Milliseconds(500)).count();
  }

  PartitionStates states;
  std::vector<FetchPosition> positions;
};

TEST_F(FetchPlanning, OnlyOffsetsFromTheFirstToTheEndAreInRange) {
  queue_group::LogExtent extent = *add(1, 1).extent;
  EXPECT_EQ(fetch_error(Ordinal(4), extent), ErrorCode::offset_out_of_range);
  EXPECT_EQ(fetch_error(Ordinal(5), extent), ErrorCode::none);
  EXPECT_EQ(fetch_error(Ordinal(20), extent), ErrorCode::none);
  EXPECT_EQ(fetch_error(Ordinal(21), extent), ErrorCode::offset_out_of_range);
  extent.is_compacted = true;
  EXPECT_EQ(fetch_error(Ordinal(4), extent), ErrorCode::none);
  EXPECT_EQ(fetch_error(Ordinal(4), {.is_deleted = true}), ErrorCode::unknown_topic_or_partition);
}

TEST_F(FetchPlanning, SharesKeepToTheBudgetAndASmallerBatchMayFillIt) {
  add(100, 600);
  add(500, 500);
  add(100, 600);
  add(1, 1);
  EXPECT_EQ(plan(1000), (Shares{{0, 600, true}, {2, 400, false}}));
  EXPECT_EQ(plan(1000, 3), (Shares{{3, 1, true}, {0, 600, true}, {2, 399, false}}));
}

TEST_F(FetchPlanning, OnlyTheFirstShareMayExceedTheLimits) {
  add(0, 0, 1000, Backlog::none);
  add(5000, 5000);
  add(5000, 5000);
  EXPECT_EQ(plan(0), (Shares{{1, 5000, true}}));
  EXPECT_EQ(plan(100'000), (Shares{{1, 5000, true}}));
  EXPECT_EQ(plan(100'000, 2), (Shares{{2, 5000, true}}));
}

TEST_F(FetchPlanning, AnUnmeasuredBacklogCountsAsTheLargestRowWithoutParts) {
  for (int i = 0; i < 3; ++i)
    add(0, 0, 1000, Backlog::unmeasured);
  EXPECT_EQ(plan(2u << 20), (Shares{{0, 1u << 20}, {1, 1u << 20}}));
}

TEST_F(FetchPlanning, PausedPartitionsOfferNothing) {
  add(10, 10).is_paused = true;
  add(0, 0, 1000, Backlog::unmeasured).extent->is_paused = true;
  add(0, 0, 1000, Backlog::none).is_paused = true;
  EXPECT_EQ(plan(1000), Shares());
  EXPECT_EQ(due_after_ms(1), 500);
}

TEST_F(FetchPlanning, TheBytesOfAllPartitionsCountTowardsTheMinimum) {
  EXPECT_EQ(due_after_ms(0), 0);
  add(100, 300);
  add(100, 200);
  EXPECT_EQ(due_after_ms(500), 0);
  EXPECT_EQ(due_after_ms(501), 500);
}

TEST_F(FetchPlanning, AnErrorOrAFullPartitionEndsTheWait) {
  add(100, 1000, 1000, Backlog::cut);
  EXPECT_EQ(due_after_ms(1'000'000), 0);
  states[0].error = ErrorCode::topic_authorization_failed;
  EXPECT_EQ(due_after_ms(1'000'000), 0);
  EXPECT_EQ(plan(1000), Shares());
}

TEST_F(FetchPlanning, AGapAtTheEndIsWorthAResponse) {
  const PartitionState& state = add(0, 0, 1000, Backlog::none);
  EXPECT_TRUE(has_final_gap(state, Ordinal(19)));
  EXPECT_FALSE(has_final_gap(state, Ordinal(20)));
  EXPECT_EQ(due_after_ms(1), 0);
  positions[0].offset = Ordinal(20);
  EXPECT_EQ(due_after_ms(1), 500);
}

TEST_F(FetchPlanning, RecordsWaitOnlyBrieflyForASilentGroup) {
  EXPECT_EQ(due_after_ms(1, true), idle_fetch_patience.count());
  add(100, 100);
  EXPECT_EQ(due_after_ms(1, true), busy_fetch_patience.count());
}

}  // namespace
}  // namespace warren::kafka
