#include "broker/archive/writer/witnesses.h"

#include <gtest/gtest.h>

#include <string_view>
#include <vector>

namespace warren::archive {
namespace {

// Each character is a node's reply: it has its position (+), has lost it (-), or is no witness.
std::string_view witnesses_verdict(std::string_view nodes, std::size_t members) {
  std::vector<proto::CheckHistoryReply> replies;
  for (const char node : nodes) {
    replies.emplace_back().set_has_position(node == '+');
    replies.back().set_has_lost_position(node == '-');
  }
  const Result<bool> verdict = shows_rollback(replies, members);
  if (!verdict) return "undecided";
  return *verdict ? "halts" : "continues";
}

TEST(ArchiveWitnesses, OneDiskWithItsPositionIsEnough) {
  EXPECT_EQ(witnesses_verdict("--+", 3), "continues");
  EXPECT_EQ(witnesses_verdict("-+", 3), "continues");
}

TEST(ArchiveWitnesses, ReplacedAndAbsentDisksAreNoRollback) {
  EXPECT_EQ(witnesses_verdict("...", 0), "continues");
  EXPECT_EQ(witnesses_verdict("..", 1), "continues");
}

TEST(ArchiveWitnesses, ARollbackNeedsTheRepliesOfAllThatAreMembers) {
  EXPECT_EQ(witnesses_verdict("-.", 2), "undecided");
  EXPECT_EQ(witnesses_verdict("-.-", 2), "halts");
}

}  // namespace
}  // namespace warren::archive
