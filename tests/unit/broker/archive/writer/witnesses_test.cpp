#include "broker/archive/writer/witnesses.h"

#include <gtest/gtest.h>

#include <string_view>
#include <vector>

namespace warren::archive {
namespace {

// Each character is a disk: it has its position (+), has lost it (-), has not replied (?), or is no
// witness (.). A group names its voters by their places.
std::string_view witnesses_verdict(std::string_view disks,
                                   const std::vector<std::string_view>& groups = {"012"}) {
  WitnessReplies replies;
  for (std::size_t place = 0; place < disks.size(); ++place) {
    if (disks[place] == '.') continue;
    auto& reply = replies[DiskId(place)];
    if (disks[place] == '+') reply.emplace().set_has_position(true);
    if (disks[place] == '-') reply.emplace().set_has_lost_position(true);
  }
  std::vector<VoterDisks> voters;
  for (const std::string_view group : groups) {
    voters.emplace_back();
    for (const char place : group)
      voters.back().insert(DiskId(static_cast<std::uint64_t>(place - '0')));
  }
  const Result<bool> verdict = shows_rollback(replies, voters);
  if (!verdict) return "undecided";
  return *verdict ? "halts" : "continues";
}

TEST(ArchiveWitnesses, OneVoterWithItsPositionIsEnough) {
  EXPECT_EQ(witnesses_verdict("--+"), "continues");
  EXPECT_EQ(witnesses_verdict("??+"), "continues");
}

TEST(ArchiveWitnesses, AMinorityIsNoRollbackEvenIfItIsTheOnlyWitness) {
  EXPECT_EQ(witnesses_verdict("-.."), "continues");
  EXPECT_EQ(witnesses_verdict("?.."), "continues");
  EXPECT_EQ(witnesses_verdict("-.", {"01"}), "continues");
  EXPECT_EQ(witnesses_verdict("..."), "continues");
}

TEST(ArchiveWitnesses, AMajorityThatHasLostItsPositionsIsARollback) {
  EXPECT_EQ(witnesses_verdict("-.-"), "halts");
  EXPECT_EQ(witnesses_verdict("-", {"0"}), "halts");
}

TEST(ArchiveWitnesses, ADiskSpeaksOnlyForItsOwnGroups) {
  EXPECT_EQ(witnesses_verdict("---+", {"123", "012"}), "halts");
  EXPECT_EQ(witnesses_verdict("---?", {"123", "012"}), "halts");
  EXPECT_EQ(witnesses_verdict("--++", {"123", "012"}), "continues");
}

TEST(ArchiveWitnesses, AnAbsentReplyIsNoSuccess) {
  EXPECT_EQ(witnesses_verdict(".??"), "undecided");
  EXPECT_EQ(witnesses_verdict("--?"), "undecided");
}

}  // namespace
}  // namespace warren::archive
