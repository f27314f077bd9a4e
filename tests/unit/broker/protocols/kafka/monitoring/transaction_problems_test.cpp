#include "broker/protocols/kafka/monitoring/transaction_problems.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

namespace warren::kafka {
namespace {

TEST(TransactionProblems, AVhostIsReportedOnceForItsFullestRaftGroup) {
  const std::vector<TransactionUsage> usage{
      {"full", 90, 10}, {"full", 97, 3}, {"full", 1, 99}, {"roomy", 89, 11}, {"unused", 0, 0}};
  const auto problems = transaction_problems({}, usage);
  ASSERT_EQ(problems.size(), 1u);
  EXPECT_EQ(problems[0].kind, "transactional_ids_high");
  EXPECT_THAT(problems[0].summary, testing::HasSubstr("vhost 'full' take 97%"));
}

TEST(TransactionProblems, OnlyTenTransactionsAreNamed) {
  const std::vector<OldTransaction> old(13, {"/", "billing", "orders-0", 301'000});
  const auto problems = transaction_problems(old, {});
  ASSERT_EQ(problems.size(), 11u);
  EXPECT_THAT(problems[9].summary, testing::HasSubstr("open for 301 s"));
  EXPECT_THAT(problems[10].summary, testing::StartsWith("3 more"));
}

}  // namespace
}  // namespace warren::kafka
