// One group. A cut's time is its position in seconds.
#include "broker/archive/writer/progress.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

namespace warren::archive {
namespace {

class ArchiveProgressTest : public testing::Test {
 protected:
  using Times = std::vector<std::uint64_t>;

  void cut(std::uint64_t position, bool is_failed = false) {
    progress.add_cut({position * 1000, {position}, {is_failed}, position * 1000});
  }
  void upload(proto::UploadRequest job, std::uint64_t through, std::uint64_t exact_from = 0) {
    job.set_number(++number);
    proto::UploadReply reply;
    proto::UploadedEntries& entries = *reply.add_entries();
    entries.set_through(through);
    entries.set_exact_from(exact_from);
    entries.set_bytes(run_bytes);
    entries.set_live_bytes(live_bytes);
    entries.set_lacks_space(lacks_space);
    progress.on_uploaded(job, reply);
  }
  void upload_state(std::uint64_t index) {
    proto::UploadReply reply;
    reply.mutable_state()->set_index(index);
    proto::UploadRequest job;
    job.add_tasks();
    progress.on_uploaded(job, reply);
  }
  Times record() {
    newest = progress.begin_record(Milliseconds(5000));
    progress.on_recorded(newest);
    Times times;
    for (const proto::ArchivedMoment& moment : newest.moments())
      times.push_back(moment.time() / 1000);
    return times;
  }
  std::optional<proto::UploadRequest> base_job() {
    return progress.base_job(0, ++number, std::chrono::days(1));
  }

  Config config{.state_after_bytes = 1000, .base_after_bytes = 1000};
  Progress progress{config, {}};
  proto::ArchiveRecord newest;
  Number number = 0;
  std::uint64_t run_bytes = 1, live_bytes = 0;
  bool lacks_space = false;
};

TEST_F(ArchiveProgressTest, RecordsACutOnlyAfterItsEntries) {
  for (const std::uint64_t position : {1, 2, 3})
    cut(position);
  EXPECT_EQ(record(), Times());
  upload({}, 2);
  EXPECT_EQ(progress.begin_record(Milliseconds(5000)).moments_size(), 2);
  progress.on_record_failed();
  EXPECT_EQ(record(), Times({1, 2}));
  EXPECT_EQ(progress.log_task(0).value_or(proto::UploadTask()).after(), 2u);
}

TEST_F(ArchiveProgressTest, NeedsANewStateAfterLiveEntriesAndReportsTheGap) {
  cut(1);
  upload({}, 1);
  record();
  for (const std::uint64_t position : {5, 20, 22})
    cut(position);
  upload({}, 10, 15);
  EXPECT_FALSE(progress.state_job(0)) << "further live entries could outdate it";
  upload({}, 22);
  EXPECT_EQ(record(), Times());
  EXPECT_EQ(progress.copying_groups(), 1u);
  EXPECT_TRUE(progress.state_job(0));
  upload_state(21);
  EXPECT_EQ(record(), Times({22}));
  ASSERT_EQ(progress.summary().gaps_size(), 1);
  EXPECT_EQ(progress.summary().gaps(0).from_time(), 1000u);
}

TEST_F(ArchiveProgressTest, AnIdleTimeIsNoGap) {
  cut(1);
  upload({}, 1);
  record();
  progress.on_unchanged(9000);
  cut(10);
  upload({}, 10);
  EXPECT_EQ(record(), Times({10}));
  EXPECT_EQ(progress.summary().gaps_size(), 0);
}

TEST_F(ArchiveProgressTest, AnIdleTimeAfterALostCutDoesNotCountForTheCutBefore) {
  cut(1);
  progress.add_cut({2000, {1, 5}, {false, false}, 2000});
  proto::UploadReply reply;
  reply.add_entries()->set_group(1);
  reply.mutable_entries(0)->set_exact_from(6);
  progress.on_uploaded({}, reply);
  progress.on_unchanged(9000);
  upload({}, 1);
  EXPECT_EQ(record(), Times({1}));
  EXPECT_EQ(progress.summary().unchanged_until(), 1000u);
}

TEST_F(ArchiveProgressTest, ANewStateWaitsForTheCutsBeforeIt) {
  cut(1);
  cut(3);
  upload_state(2);
  upload({}, 3);
  EXPECT_EQ(record(), Times({1, 3}));
  EXPECT_EQ(newest.groups(0).state().index(), 0u);
  record();
  EXPECT_EQ(newest.groups(0).state().index(), 2u);
}

TEST_F(ArchiveProgressTest, TheCutsAfterARepairWaitForAState) {
  cut(1, true);
  for (const std::uint64_t position : {2, 4})
    cut(position);
  upload({}, 4);
  EXPECT_EQ(record(), Times({1}));
  EXPECT_TRUE(progress.state_job(0));
  upload_state(3);
  EXPECT_EQ(record(), Times({4}));
  EXPECT_EQ(newest.groups(0).state().index(), 3u);
}

TEST_F(ArchiveProgressTest, ReportsAGroupThatFailsDuringItsCopy) {
  cut(9);
  upload({}, 9, 9);
  EXPECT_TRUE(progress.check_copies());
  cut(10, true);
  ASSERT_FALSE(progress.check_copies());
  EXPECT_THAT(progress.check_copies().error().text, testing::HasSubstr("group 0 has failed"));
  upload_state(9);
  EXPECT_TRUE(progress.check_copies());
}

TEST_F(ArchiveProgressTest, ReportsALackOfSpaceUntilThereIsAMoment) {
  cut(5);
  lacks_space = true;
  upload({}, 7, 8);
  lacks_space = false;
  upload({}, 9);
  upload_state(9);
  EXPECT_EQ(record(), Times());
  ASSERT_FALSE(progress.check_copies());
  EXPECT_THAT(progress.check_copies().error().text, testing::HasSubstr("short of disk space"));
  cut(9);
  EXPECT_EQ(record(), Times({9}));
  EXPECT_TRUE(progress.check_copies());
}

TEST_F(ArchiveProgressTest, WritesABaseForGarbageButNotForGrowth) {
  cut(9);
  run_bytes = live_bytes = 5000;
  upload({}, 4);
  EXPECT_FALSE(base_job());
  live_bytes = 10;
  upload({}, 8);
  const auto job = base_job();
  ASSERT_TRUE(job);
  upload({}, 9);
  const Number log_from = number;
  upload(job.value_or(proto::UploadRequest()), 8, 9);
  record();
  EXPECT_EQ(newest.groups(0).base().through(), 0u) << "the state is older than the base";
  upload_state(9);
  record();
  EXPECT_EQ(newest.groups(0).base().through(), 8u);
  EXPECT_EQ(newest.groups(0).base().log_from(), log_from);
}

TEST_F(ArchiveProgressTest, ThinsTheCutsOfALongOutage) {
  for (std::uint64_t position = 1; position <= 10'000; ++position)
    cut(position);
  upload({}, 10'000);
  const Times times = record();
  EXPECT_LE(times.size(), 256u);
  EXPECT_EQ(times.back(), 10'000u);
  EXPECT_GT(progress.summary().gaps_size(), 0);
}

}  // namespace
}  // namespace warren::archive
