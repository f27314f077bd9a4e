#include "storage/disk/space_plan.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace warren::storage {
namespace {

constexpr std::uint64_t MiB = 1u << 20;
constexpr std::uint64_t GiB = 1u << 30;

SpaceUse use_of(std::size_t files, std::uint64_t garbage_each) {
  SpaceUse use;
  use.files.assign(files, {64 * MiB, garbage_each});
  use.entries = files * 4096;
  use.free = 100 * GiB;
  return use;
}

const SpacePlanConfig config;

TEST(SpacePlan, NothingIsDueWhereNothingWasDeleted) {
  EXPECT_FALSE(is_sweep_due(config, use_of(100, 0), true));
}

TEST(SpacePlan, MuchThatWasDeletedIsDueAtOnceAndLittleLater) {
  SpaceUse use = use_of(100, 0);
  use.deleted = 20 * 4096;
  EXPECT_TRUE(is_sweep_due(config, use, false));
  use.deleted = 4096;
  EXPECT_FALSE(is_sweep_due(config, use, false));
  EXPECT_TRUE(is_sweep_due(config, use, true));
  use.deleted = 100;
  EXPECT_FALSE(is_sweep_due(config, use, true)) << "less than it costs";
}

TEST(SpacePlan, AllThatIsDeletedIsNoMoreThanThereIs) {
  SpaceUse use = use_of(2, 0);
  use.deleted = 1'000'000;
  EXPECT_EQ(deleted_bytes(use), 128 * MiB);
}

TEST(SpacePlan, CopiesNothingWhileMostOfAllLives) {
  EXPECT_FALSE(files_to_copy(config, use_of(80, 0), false, 0));
  EXPECT_FALSE(files_to_copy(config, use_of(80, 24 * MiB), false, 0));
}

TEST(SpacePlan, CopiesWhatIsLeftOfTheOldestFiles) {
  SpaceUse use = use_of(80, 20 * MiB);
  for (std::size_t i = 0; i < 50; ++i)
    use.files[i].garbage = 60 * MiB;
  const auto files = files_to_copy(config, use, false, 0);
  ASSERT_TRUE(files);
  EXPECT_EQ(*files, 50u);
}

// However the live data is distributed, disk use stays within about twice its size.
TEST(SpacePlan, LeavesNoMoreGarbageThanItMay) {
  for (std::uint64_t full = 0; full <= 40; ++full) {
    SpaceUse use = use_of(40, 64 * MiB);
    for (std::size_t i = 0; i < full; ++i)
      use.files[i].garbage = 0;
    const auto files = files_to_copy(config, use, false, 0);
    if (use.bytes() > 2 * use.live() + 256 * MiB)
      EXPECT_TRUE(files) << full << " old files are full";
    if (files) EXPECT_GE(*files - full, full) << "more would be copied than is gained";
  }
}

TEST(SpacePlan, WhatCanBeTrimmedIsGarbage) {
  SpaceUse use = use_of(40, 0);
  EXPECT_FALSE(files_to_copy(config, use, false, 0));
  use.trimmable = use.live() / 100 * 99;
  EXPECT_EQ(files_to_copy(config, use, false, 0), 40u);
}

TEST(SpacePlan, AQuietNodeCopiesForLessAsLongAsItHasTheCredit) {
  const SpaceUse use = use_of(8, 32 * MiB);
  EXPECT_FALSE(files_to_copy(config, use, false, GiB));
  EXPECT_EQ(files_to_copy(config, use, true, GiB), 8u);
  EXPECT_FALSE(files_to_copy(config, use, true, 0));
}

TEST(SpacePlan, CopiesOnlyWhatThereIsRoomFor) {
  SpaceUse use = use_of(80, 60 * MiB);
  use.free = 64 * MiB;
  const auto files = files_to_copy(config, use, false, 0);
  ASSERT_TRUE(files);
  EXPECT_LE(*files * 4 * MiB, use.free / 2);
}

TEST(SpacePlan, ReachesGarbageBehindABacklogThatThereIsNoRoomToCopyAtOnce) {
  SpaceUse use = use_of(16, 63 * MiB);
  for (std::size_t i = 0; i < 4; ++i)
    use.files[i].garbage = 0;
  use.free = 168 * MiB;
  for (int step = 0; step < 4; ++step) {
    EXPECT_EQ(files_to_copy(config, use, false, 0), step < 3 ? 1u : 13u);
    std::ranges::rotate(use.files, use.files.begin() + 1);
  }
}

TEST(SpacePlan, FewLargeEntriesAmongManySmallOnesMayPay) {
  SpaceUse use = use_of(32, 0);
  use.entries = 1'001'000;
  EXPECT_FALSE(may_sweep_pay(config, use));
  use.deleted = 1'000;
  EXPECT_FALSE(is_sweep_due(config, use, true));
  EXPECT_TRUE(may_sweep_pay(config, use));
}

TEST(SpacePlan, SurveysAreRarerWhileNearlyEverythingIsLive) {
  SpaceUse use = use_of(32, 0);
  const int without_garbage = busy_survey_pause(use);
  use.trimmable = use.bytes() / 4;
  EXPECT_LT(busy_survey_pause(use), without_garbage);
}

TEST(SpacePlan, ACopyIsOutdatedOnceMostOfItIsSettled) {
  EXPECT_FALSE(is_copy_outdated(GiB, 2 * GiB)) << "others came";
  EXPECT_FALSE(is_copy_outdated(GiB, GiB / 2));
  EXPECT_TRUE(is_copy_outdated(GiB, GiB / 4));
  EXPECT_TRUE(is_copy_outdated(GiB, 0));
  EXPECT_FALSE(is_copy_outdated(0, 0)) << "it copies nothing";
}

}  // namespace
}  // namespace warren::storage
