#include "broker/ctl/backup/group_listing.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <numeric>
#include <random>

namespace warren::ctl::backup {
namespace {

class BackupListing : public testing::Test {
 protected:
  using Kind = queue::IndexRecord::Kind;

  void SetUp() override { ASSERT_NE(mkdtemp(path.data()), nullptr); }
  void TearDown() override { EXPECT_TRUE(std::filesystem::remove(path)) << "it must be empty"; }

  static queue::IndexRecord record(Kind kind, std::uint64_t queue, std::uint64_t entry) {
    return {kind, QueueId(queue), {EntryIndex(entry), Slot(0)}, 10};
  }
  static void add(GroupListing& listing, const std::vector<queue::IndexRecord>& records) {
    ByteWriter out;
    for (const queue::IndexRecord& one : records)
      one.encode(out);
    ASSERT_TRUE(listing.add(out.str()));
  }

  std::string path = testing::TempDir() + "listing-XXXXXX";
};

TEST_F(BackupListing, AMessageThatWasListedAgainKeepsOnlyItsLastState) {
  queue::IndexRecord large = record(Kind::ready, 1, 9);
  large.parts = {{{EntryIndex(2), Slot(0)}, 100}};
  const std::vector kept{record(Kind::delayed, 1, 5), record(Kind::ready, 1, 4), large,
                         record(Kind::ready, 2, 3), record(Kind::dead_letter, 1, 3)};
  GroupListing listing(path);
  add(listing, {record(Kind::prepared, 1, 3), record(Kind::delayed, 1, 3), kept[0]});
  add(listing, {record(Kind::delayed, 1, 4), kept[1], record(Kind::ready, 1, 3)});
  add(listing, {kept[2], kept[3], kept[4]});
  std::vector<queue::IndexRecord> visited;
  ASSERT_TRUE(listing.for_each_record([&](const queue::IndexRecord& one) {
    visited.push_back(one);
    return Checked<>();
  }));
  EXPECT_EQ(visited, kept);
  std::vector<std::uint64_t> entries;
  ASSERT_TRUE(listing.for_each_content([&](const queue::BodyPart& content) {
    entries.push_back(content.at.entry.value);
    return Checked<>();
  }));
  EXPECT_EQ(entries, (std::vector<std::uint64_t>{2, 3, 4, 5, 9}));
}

TEST_F(BackupListing, RecordsOfAnySizeCrossThePiecesOfTheFile) {
  const std::string text(700'000, 't');
  std::vector<queue::IndexRecord> records;
  for (std::uint64_t entry = 1; entry <= 2000; ++entry) {
    records.push_back(record(Kind::ready, 1, entry));
    records.back().text = std::string_view(text).substr(0, entry == 900 ? text.size() : entry);
  }
  GroupListing listing(path);
  add(listing, records);
  std::size_t count = 0;
  ASSERT_TRUE(listing.for_each_record([&](const queue::IndexRecord& one) {
    EXPECT_TRUE(one == records.at(count++));
    return Checked<>();
  }));
  EXPECT_EQ(count, records.size());
}

TEST_F(BackupListing, ItemsAreSortedAcrossAnyNumberOfRuns) {
  for (const std::size_t count : {0u, 1u, 16u, 17u, 100u, 1000u}) {
    std::vector<std::uint64_t> sorted(count), visited;
    std::iota(sorted.begin(), sorted.end(), 0);
    std::vector<std::uint64_t> shuffled = sorted;
    std::ranges::shuffle(shuffled, std::mt19937(1));
    ExternalSort<std::uint64_t> sort(path, 16);
    for (const std::uint64_t item : shuffled)
      ASSERT_TRUE(sort.add(item));
    ASSERT_TRUE(sort.for_each([&](std::uint64_t item) {
      visited.push_back(item);
      return Checked<>();
    }));
    EXPECT_EQ(visited, sorted);
  }
}

}  // namespace
}  // namespace warren::ctl::backup
