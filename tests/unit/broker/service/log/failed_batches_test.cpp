#include "broker/service/log/failed_batches.h"

#include <gtest/gtest.h>

namespace warren::service {
namespace {

class FailedBatchesTest : public testing::Test {
 protected:
  bool resumes(std::uint32_t sequence, std::uint16_t epoch = 0) {
    return failed.on_sending(stream, {7, epoch, sequence}, now);
  }
  void refuse_as_unknown(std::uint32_t sequence) {
    failed.on_failed(stream, {7, 0, sequence}, true, now);
  }
  void fail_locally(std::uint32_t sequence) {
    failed.on_failed(stream, {7, 0, sequence}, false, now);
  }

  const QueueId stream{1};
  FailedBatches failed;
  BootTime now = Milliseconds(1000);
};

TEST_F(FailedBatchesTest, TheOldestRefusedBatchResumesWhenItReturns) {
  EXPECT_FALSE(resumes(INT32_MAX));
  refuse_as_unknown(INT32_MAX);
  refuse_as_unknown(9);
  EXPECT_FALSE(resumes(9));
  EXPECT_FALSE(failed.on_sending(QueueId(2), {7, 0, INT32_MAX}, now));
  EXPECT_TRUE(resumes(INT32_MAX));
  failed.on_stored(stream, {7, 0, INT32_MAX});
  EXPECT_FALSE(resumes(INT32_MAX));
}

TEST_F(FailedBatchesTest, NoBatchResumesBehindOneThatKeepsFailing) {
  for (int round = 0; round < 3; ++round) {
    fail_locally(0);
    EXPECT_FALSE(resumes(10));
    refuse_as_unknown(10);
    now += FailedBatches::retry_time;
  }
}

TEST_F(FailedBatchesTest, NoBatchResumesBehindOneThatComesFromAnotherConnection) {
  refuse_as_unknown(10);
  EXPECT_FALSE(resumes(0));
  EXPECT_FALSE(resumes(10));
}

TEST_F(FailedBatchesTest, ANewEpochDoesNotResume) {
  refuse_as_unknown(10);
  EXPECT_FALSE(resumes(10, 1));
}

TEST_F(FailedBatchesTest, AnAbandonedBatchDoesNotHoldItsProducerForEver) {
  fail_locally(0);
  now += FailedBatches::retry_time;
  refuse_as_unknown(10);
  EXPECT_TRUE(resumes(10));
}

}  // namespace
}  // namespace warren::service
