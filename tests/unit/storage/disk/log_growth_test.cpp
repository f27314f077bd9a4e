#include "storage/disk/log_growth.h"

#include <gtest/gtest.h>

namespace warren::storage {
namespace {

using raft::Index;

LogGrowth with_ten_entries() {
  LogGrowth growth;
  for (Index index(101); index <= Index(110); index = index.next())
    growth.on_append(index, 1000);
  return growth;
}

TEST(LogGrowth, CountsOnceWhatLeavesTheLog) {
  LogGrowth growth = with_ten_entries();
  EXPECT_EQ(growth.take_retained(Index(101)), 0u);
  EXPECT_EQ(growth.take_retained(Index(105)), 4000u);
  EXPECT_EQ(growth.take_retained(Index(105)), 0u);
}

TEST(LogGrowth, DoesNotCountWhatWasDeleted) {
  LogGrowth growth = with_ten_entries();
  growth.on_deleted(Index(1), Index(103));
  growth.on_deleted(Index(105), Index(105));
  EXPECT_EQ(growth.take_retained(Index(107)), 2000u);
}

TEST(LogGrowth, SubtractsOnlyWhatItCountedDuringTheSameTransfer) {
  LogGrowth growth = with_ten_entries();
  growth.take_retained(Index(103));
  growth.set_transfer(1);
  growth.take_retained(Index(108));
  EXPECT_EQ(growth.on_deleted(Index(101), Index(105)), 3000u);
  EXPECT_EQ(growth.on_deleted(Index(101), Index(105)), 0u);
  growth.set_transfer(2);
  EXPECT_EQ(growth.on_deleted(Index(106), Index(107)), 0u);
}

TEST(LogGrowth, DoesNotCountWhatWasReplaced) {
  LogGrowth growth = with_ten_entries();
  growth.on_append(Index(103), 7);
  EXPECT_EQ(growth.take_retained(Index(111)), 2007u);
}

}  // namespace
}  // namespace warren::storage
