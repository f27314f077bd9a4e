#include "broker/queue_group/index_meter.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/queue_group/entry_trimmer.h"
#include "tests/unit/broker/queue_group/snapshotted_group.h"

namespace warren::queue_group {
namespace {

class IndexMeterTest : public testing::Test {
 protected:
  static constexpr std::uint64_t span = 64;
  static constexpr QueueId filled{1};

  std::unique_ptr<QueueState> metered_state() {
    auto state = std::make_unique<QueueState>(span, PartTypes(), gauge_);
    state->read_parts_with([](const std::string&) { return std::nullopt; });
    return state;
  }
  void fill(const queue::Settings& settings) {
    group_.state = metered_state();
    group_.reach_level_4();
    group_.create(filled, settings);
    for (int entry = 0; entry < 100; ++entry)
      group_.publish(filled, 1000);
  }

  std::int64_t reported_ = 0;
  const IndexGauge gauge_ = [this](std::int64_t change) { reported_ += change; };
  SnapshottedGroup group_{span};
};

TEST_F(IndexMeterTest, FollowsABacklogUpAndDown) {
  fill({});
  const auto exact = static_cast<std::int64_t>(group_.state->memory_bytes());
  EXPECT_GT(reported_, exact * 3 / 4);
  EXPECT_LE(reported_, exact);
  group_.drop(filled, 0, 100'000);
  EXPECT_LT(reported_, exact / 20);
}

TEST_F(IndexMeterTest, EmptyQueuesAreNotCounted) {
  group_.state = metered_state();
  for (std::uint64_t id = 1; id <= 1000; ++id)
    group_.create(QueueId(id));
  group_.publish(filled, 20'000);
  EXPECT_GT(reported_, 20'000);
  EXPECT_LT(reported_, static_cast<std::int64_t>(1000 * sizeof(queue::QueueRecord)) / 2);
}

TEST_F(IndexMeterTest, ASecondStateCountsWhileItIsLoadedAndUntilItIsDestroyed) {
  fill({});
  group_.snapshot();
  const std::int64_t first = reported_;
  auto second = metered_state();
  for (const auto& [key, bytes] : group_.disk) {
    if (key.starts_with('q')) EXPECT_GT(reported_, first * 7 / 4) << "before the queue's record";
    ASSERT_TRUE(second->restore(key, bytes));
  }
  EXPECT_GT(reported_, first * 7 / 4);
  EXPECT_LT(reported_, first * 5 / 2);
  second.reset();
  EXPECT_EQ(reported_, first);
}

TEST_F(IndexMeterTest, ATrimmerOfAStreamCountsUntilItIsDestroyed) {
  fill({.stream = queue::Retention()});
  group_.snapshot();
  group_.state.reset();
  ASSERT_EQ(reported_, 0);
  std::vector<storage::SnapshotPart> parts;
  for (const auto& [key, bytes] : group_.disk)
    parts.push_back({key, bytes});
  auto trimmer = EntryTrimmer::from_parts([&parts] { return std::exchange(parts, {}); }, gauge_);
  ASSERT_NE(trimmer, nullptr);
  constexpr std::int64_t pages = 100'000 / span;
  EXPECT_GT(reported_, pages * 200);
  EXPECT_LT(reported_, pages * 400);
  trimmer.reset();
  EXPECT_EQ(reported_, 0);
}

}  // namespace
}  // namespace warren::queue_group
