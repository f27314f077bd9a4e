#include "broker/archive/format/objects.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/broker/archive/archive_fixture.h"

namespace warren::archive {
namespace {

TEST(ArchiveObjects, KeepTheRunsOfSeveralGroups) {
  Payload payload = run_with(run_head(1, 4, 6), {5, 6}, "body");
  payload.append(run_with(run_head(2, 0, 9, 12), {3}));
  const auto runs = decode_runs("name", std::move(payload).seal("name"));
  ASSERT_TRUE(runs);
  ASSERT_EQ(runs->size(), 2u);
  EXPECT_EQ(runs->front().entries.back().index, raft::Index(6));
  EXPECT_EQ(runs->front().entries.back().bytes(), "body");
  EXPECT_EQ(runs->back().head.group, raft::GroupId(2));
  EXPECT_EQ(runs->back().head.exact_from, raft::Index(12));
}

TEST(ArchiveObjects, AreRefusedAfterAnyFlippedByteOrTruncation) {
  const std::string object = run_with(run_head(1, 4, 6), {5, 6}).seal("name");
  for (std::size_t at = 0; at < object.size(); ++at) {
    std::string flipped = object;
    flipped[at] ^= 1;
    EXPECT_FALSE(decode_runs("name", flipped)) << at;
    EXPECT_FALSE(decode_runs("name", object.substr(0, at))) << at;
  }
}

TEST(ArchiveObjects, AreRefusedUnderAnotherName) {
  const auto runs = decode_runs("other", run_with(run_head(1, 4, 5), {5}).seal("name"));
  ASSERT_FALSE(runs);
  EXPECT_THAT(runs.error().text, testing::HasSubstr("other is damaged, or belongs to another"));
}

TEST(ArchiveObjects, AreRefusedIfARunContradictsItsHead) {
  EXPECT_FALSE(decode_runs("name", run_with(run_head(1, 4, 6), {6}).seal("name")));
  EXPECT_FALSE(decode_runs("name", run_with(run_head(1, 4, 6), {6, 5}).seal("name")));
  EXPECT_FALSE(decode_runs("name", run_with(run_head(1, 4, 6, 6), {7}).seal("name")));
  EXPECT_FALSE(decode_runs("name", run_with(run_head(1, 4, 6, 5), {5}).seal("name")));
}

TEST(ArchiveObjects, KeepTheirParts) {
  const std::vector<storage::SnapshotPart> parts{{"a", ""}, {"b", std::string(300, '\0')}};
  EXPECT_EQ(decode_parts("name", encode_parts(parts).seal("name")), parts);
}

}  // namespace
}  // namespace warren::archive
