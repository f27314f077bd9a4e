#include "broker/cluster/catch_up/missing_bytes.h"

#include <gtest/gtest.h>

namespace warren::cluster {
namespace {

// A stream that retains 1,024 entries of 1,000 bytes, and keeps the last 100 as its log.
class MissingBytesTest : public testing::Test {
 protected:
  MissingBytesTest() { append(5000); }

  void append(int count) {
    while (count-- > 0) {
      live.add(EntryIndex(++last));
      if (last > 1024) live.release(EntryIndex(last - 1024));
    }
  }
  std::uint64_t missing(std::uint64_t held, bool takes_snapshot, std::uint64_t mean = 30) const {
    return missing_bytes(
        {live, live.size() * 1000, raft::Index(last - 99), raft::Index(last), mean},
        {raft::Index(held), takes_snapshot});
  }

  queue::LiveEntries live;
  std::uint64_t last = 0;
};

TEST_F(MissingBytesTest, AnEmptyMemberLacksWhatIsStoredAndNotWhatHasExpired) {
  EXPECT_EQ(missing(0, true), 1'024'000u);
  EXPECT_EQ(missing(last, false), 0u);
}

TEST_F(MissingBytesTest, FallsSteadilyWhileTheStreamKeepsItsSize) {
  std::uint64_t held = last - 1000;
  for (std::uint64_t entries = 1000; entries > 0; entries -= 20, held += 30, append(10))
    EXPECT_EQ(missing(held, true), entries * 1000);
}

TEST_F(MissingBytesTest, ManySmallEntriesAfterLargeOnesCountByTheirBytes) {
  const GroupExtent group{live, 1'000'000, raft::Index(last), raft::Index(last), 30};
  MemberPosition member{.held = raft::Index(last - 1000),
                        .takes_snapshot = true,
                        .applied = raft::Index(last - 1000),
                        .stored_bytes = 990'000,
                        .live_entries = 24};
  EXPECT_EQ(missing_bytes(group, member), 10'000u);
  member.held = raft::Index(last - 900);
  EXPECT_EQ(missing_bytes(group, member), 9000u);
  member.staged_bytes = 7000;
  EXPECT_EQ(missing_bytes(group, member), 3000u);
  member.live_entries = 48;
  member.stored_bytes *= 2;
  EXPECT_EQ(missing_bytes(group, member), 3000u) << "half of what it holds has expired";
}

TEST_F(MissingBytesTest, FromTheLogEveryEntryCountsWithItsRecentSize) {
  EXPECT_EQ(missing(last - 100, false), 3000u);
  EXPECT_EQ(missing(last - 101, false), 101'000u) << "the log begins too late";
  EXPECT_EQ(missing(last - 100, false, 0), 100'000u) << "the leader has just started";
}

}  // namespace
}  // namespace warren::cluster
