// A group writes a snapshot after every 100 entries of one byte each.
#include "broker/raft_group/kept_log.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <optional>

namespace warren::raft_group {
namespace {

using raft::Index;

class KeptLogTest : public testing::Test {
 protected:
  // Returns the last index that leaves the log.
  std::uint64_t grow_to(std::uint64_t end) {
    while (snapshot < end) {
      snapshot += 100;
      kept.on_snapshot(Index(snapshot), snapshot);
      plan();
    }
    return plan();
  }
  std::uint64_t plan() {
    LogReaders readers{.leads = leads, .archived = archived};
    if (leads) readers.followers = {follower};
    return kept.plan(readers, limits).previous().value;
  }

  KeptLog kept;
  KeptLog::Limits limits{.short_log = 200, .long_log = 1000};
  raft::MemberProgress follower{.member = {2, 2, 1}, .voter = true, .match = Index(150)};
  bool leads = true;
  std::optional<Index> archived;
  std::uint64_t snapshot = 0;
};

TEST_F(KeptLogTest, StaysForAnAbsentMemberWhileItIsCheaperThanASnapshot) {
  EXPECT_EQ(grow_to(1100), 150u);
  EXPECT_EQ(kept.needed_from(), Index(151));
  EXPECT_EQ(grow_to(1200), 1000u);
  EXPECT_EQ(grow_to(1900), 1700u) << "a long log that does not reach the member is useless";
  EXPECT_EQ(kept.needed_from(), Index());
}

TEST_F(KeptLogTest, IsReleasedAsTheMemberCatchesUp) {
  grow_to(1000);
  follower.recently_active = true;
  follower.match = Index(420);
  EXPECT_EQ(plan(), 420u);
  follower.match = Index(1010);
  EXPECT_EQ(plan(), 1000u);
  EXPECT_EQ(kept.needed_from(), Index());
}

TEST_F(KeptLogTest, StaysForTheArchiveOnAFollowerTooWithinItsLimit) {
  leads = false;
  archived = Index(150);
  limits.archive_log = 2000;
  EXPECT_EQ(grow_to(2100), 150u);
  EXPECT_EQ(grow_to(2200), 2000u);
  EXPECT_EQ(grow_to(2600), 2000u) << "it must be able to catch up with the log again";
  archived = Index(2150);
  EXPECT_EQ(grow_to(3000), 2150u);
  limits.long_log.reset();
  EXPECT_EQ(plan(), 2800u) << "the node has no room";
}

TEST_F(KeptLogTest, IsShortWhileTheNodeHasNoRoom) {
  grow_to(1000);
  kept.begin_transfer(follower.member, false);
  limits.long_log.reset();
  EXPECT_EQ(grow_to(1500), 1300u);
}

TEST_F(KeptLogTest, StaysWithoutRoomForAMemberThatHasStagedItsEntries) {
  limits.long_log.reset();
  follower.in_snapshot = true;
  grow_to(1000);
  kept.begin_transfer(follower.member, true);
  EXPECT_EQ(grow_to(3000), 1000u);
  kept.end_transfer(follower.member, Index(1000));
  follower.in_snapshot = false;
  follower.recently_active = true;
  EXPECT_EQ(grow_to(3500), 1000u);
  follower.recently_active = false;
  EXPECT_EQ(plan(), 3300u);
}

TEST_F(KeptLogTest, OutlastsAChangeOfLeader) {
  leads = false;
  EXPECT_EQ(grow_to(200), 100u);
  EXPECT_TRUE(kept.on_leader_needs(Index(151)));
  EXPECT_FALSE(kept.on_leader_needs(Index(151)));
  EXPECT_EQ(grow_to(600), 150u);
  leads = true;
  follower.match = Index();
  EXPECT_EQ(grow_to(1000), 150u);
}

TEST_F(KeptLogTest, StaysForAFormerLeaderThatWasNeverHeard) {
  leads = false;
  grow_to(500);
  leads = true;
  follower.match = Index();
  EXPECT_EQ(grow_to(1300), 400u);
}

TEST_F(KeptLogTest, OneSnapshotIsEnoughHoweverLongItsStateTakes) {
  follower.recently_active = follower.in_snapshot = true;
  EXPECT_EQ(grow_to(2000), 1800u) << "staging needs no log";
  kept.begin_transfer(follower.member, true);
  EXPECT_EQ(grow_to(7000), 2000u);
  kept.end_transfer(follower.member, Index(2000));
  kept.end_transfer(follower.member, std::nullopt);  // a needless second one
  follower.in_snapshot = false;
  EXPECT_EQ(grow_to(8000), 2000u);
  EXPECT_EQ(grow_to(13000), 12800u) << "the member does not gain";
}

TEST_F(KeptLogTest, OneSnapshotIsEnoughFromALeaderThatHasJustRestarted) {
  limits = {.short_log = 50, .long_log = 50};
  snapshot = 2000;
  kept.restart(Index(snapshot), snapshot);
  follower.recently_active = true;
  kept.begin_transfer(follower.member, true);
  kept.end_transfer(follower.member, Index(2000));
  EXPECT_EQ(grow_to(2200), 2000u);
  EXPECT_EQ(grow_to(2300), 2300u) << "the member does not gain";
}

TEST_F(KeptLogTest, IsReleasedAfterAFailedTransfer) {
  follower.recently_active = follower.in_snapshot = true;
  grow_to(2000);
  kept.begin_transfer(follower.member, true);
  grow_to(4000);
  kept.end_transfer(follower.member, std::nullopt);
  EXPECT_EQ(plan(), 3800u);
}

}  // namespace
}  // namespace warren::raft_group
