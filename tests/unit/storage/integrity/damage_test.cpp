// Files that are damaged after they were written: every reader reports the entry and continues.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rocksdb/db.h>
#include <rocksdb/listener.h>

#include <fstream>
#include <iterator>
#include <set>
#include <utility>
#include <vector>

#include "storage/entry_stager.h"
#include "storage/integrity/damage_reports.h"
#include "storage/integrity/log_scrub.h"
#include "storage/integrity/store_scrub.h"
#include "storage/integrity/table_scrub.h"
#include "storage/live_entry_reader.h"
#include "storage/snapshot_store.h"
#include "tests/unit/storage/fixture.h"

namespace warren::storage {
namespace {

using raft::Index;
using testing::HasSubstr;
using Indexes = std::set<std::uint64_t>;

const raft::GroupId second_group{2};

class DamageTest : public testing::Test {
 protected:
  DamageTest() {
    open();
    for (const raft::GroupId group : {group_one, second_group}) {
      store->log->create(group, self_member);
      raft::GroupWrite write{group, std::nullopt, {}};
      for (std::uint64_t index = 1; index <= 10; ++index)
        write.entries.push_back(entry(index, group));
      store->write({write});
    }
    store->wait_written();
    EXPECT_TRUE(store->database->db().Flush({}, store->database->log()).ok());
  }
  void open() {
    store.reset();
    store.emplace(dir.path(), DatabaseOptions{}, 0);
    watch_damage(*store->database, [this](const Damage& damage) {
      reported.insert(damage.index.value);
      text = damage.text;
    });
  }
  static std::string mark(std::uint64_t index, raft::GroupId group) {
    return "<" + std::to_string(group.value) + ":" + std::to_string(index) + ">";
  }
  static raft::Entry entry(std::uint64_t index, raft::GroupId group = group_one) {
    return make_entry(1, index, mark(index, group) + std::string(2000, 'e'));
  }
  std::string file(std::string_view extension) const {
    for (const auto& one : std::filesystem::directory_iterator(dir.path()))
      if (one.path().extension() == extension) return one.path();
    return "none";
  }
  void flip(std::uint64_t index, raft::GroupId group = group_one) const {
    std::fstream blob(file(".blob"), std::ios::in | std::ios::out | std::ios::binary);
    const std::string bytes(std::istreambuf_iterator<char>(blob), {});
    blob.seekp(static_cast<std::streamoff>(bytes.find(mark(index, group)) + 100)).put('d');
  }
  void snapshot(std::uint64_t index) {
    SnapshotWriter writer(*store->database, *store->committer, store->mailbox.post(), group_one);
    bool done = false;
    writer.commit({Index(index), raft::Term(1), {{self_member}, {}}}, [&] { done = true; });
    store->mailbox.pump_until([&] { return done; });
  }
  void rewrite(std::uint64_t index) {
    bool done = false;
    store->log->rewrite_entry(group_one, entry(index), [&] { done = true; });
    store->mailbox.pump_until([&] { return done; });
  }
  std::size_t log_from(std::uint64_t first) {
    return store->log->entries(group_one, Index(first), Index(10), 1u << 20).size();
  }
  // Returns the number of pieces that the pass took.
  int scrub() {
    int pieces = 1;
    for (LogScrub scrub; !scrub.read_piece(*store->database, 4000);)
      ++pieces;
    return pieces;
  }
  void scrub_tables() {
    for (TableScrub scrub; scrub.verify_next(*store->database);) {
    }
  }
  // Returns the last piece.
  StoreScrub::Piece finish_pass(StoreScrub& pass) {
    for (;;)
      if (const auto piece = pass.read_piece(*store->database, 1); piece.ends_pass) return piece;
  }
  // Reads single entries until the scrub has passed `index` of group_one, and restarts the store.
  void interrupt_scrub_after(std::uint64_t index) {
    flip(index);
    StoreScrub pass;
    while (!reported.contains(index))
      ASSERT_FALSE(pass.read_piece(*store->database, 1).ends_pass);
    pass.save(*store->database);
    reported.clear();
    open();
  }
  const DamageCounts& counts() const { return damage_counts(*store->database); }

  TempDir dir;
  Indexes reported;
  std::string text;
  std::optional<TestStore> store;
};

TEST_F(DamageTest, TheScrubCountsTheEntryThatItReadsBeyondAPiece) {
  LogScrub pass;
  for (int piece = 0; piece < 2; ++piece) {
    const std::uint64_t before = counts().scrubbed_bytes;
    ASSERT_FALSE(pass.read_piece(*store->database, 1));
    EXPECT_EQ(pass.read_bytes(), 2 * (counts().scrubbed_bytes - before));
  }
}

TEST_F(DamageTest, AFailedReadNamesTheFile) {
  flip(4);
  EXPECT_THAT(store->log->read_entry(group_one, Index(4)).error, HasSubstr(file(".blob")));
  EXPECT_EQ(store->log->read_entry(group_one, Index(5)).error, "");
}

TEST_F(DamageTest, TheLogEndsBeforeADamagedEntryUntilThatIsRewritten) {
  flip(4);
  EXPECT_EQ(log_from(1), 3u);
  EXPECT_EQ(log_from(4), 0u);
  EXPECT_EQ(reported, Indexes{4});
  rewrite(4);
  EXPECT_EQ(log_from(1), 10u);
  open();
  EXPECT_EQ(store->load(group_one).last, Index(10));
}

TEST_F(DamageTest, AGroupIsNotAffectedByTheNextOne) {
  flip(1, second_group);
  open();
  EXPECT_EQ(store->load(group_one).last, Index(10));
  EXPECT_EQ(log_from(1), 10u);
  EXPECT_EQ(reported, Indexes{});
}

TEST_F(DamageTest, DamageThatTheSnapshotCoversShortensTheLogAtTheStart) {
  snapshot(6);
  flip(4);
  open();
  const raft::StoredGroup stored = store->load(group_one);
  EXPECT_EQ(stored.first, Index(7));
  EXPECT_EQ(stored.last, Index(10));
  rewrite(4);
  open();
  EXPECT_EQ(store->load(group_one).first, Index(7)) << "the copy may have been trimmed";
}

TEST_F(DamageTest, DamageInWhatMustBeReplayedIsRefusedAtTheStart) {
  snapshot(6);
  flip(7);
  open();
  const auto loaded = store->log->load(group_one);
  ASSERT_FALSE(loaded);
  EXPECT_THAT(loaded.error().text, HasSubstr(file(".blob")));
}

TEST_F(DamageTest, ASnapshotIsNotSentWithoutADamagedEntry) {
  snapshot(6);
  flip(4);
  flip(7);
  LiveEntryReader reader(*store->database, *store->pool, group_one);
  const IndexRuns wanted{{Index(1), Index(6)}};
  EXPECT_THAT(reader.read(wanted, Index(), 1u << 20).error, HasSubstr(file(".blob")));
  EXPECT_EQ(reported, Indexes{4});
  rewrite(4);
  const auto batch = reader.read(wanted, Index(), 1u << 20);
  EXPECT_EQ(batch.entries.size(), 6u);
  EXPECT_EQ(batch.error, "");
}

TEST_F(DamageTest, TheScrubReadsInPiecesAndFindsEveryDamagedEntry) {
  EXPECT_GE(scrub(), 10);
  EXPECT_EQ(reported, Indexes{});
  flip(1);
  flip(5);
  flip(6);
  flip(10, second_group);
  scrub();
  EXPECT_EQ(reported, (Indexes{1, 5, 6, 10}));
  EXPECT_THAT(text, HasSubstr(file(".blob")));
}

TEST_F(DamageTest, TheScrubContinuesAfterARestartWhereItStopped) {
  interrupt_scrub_after(5);
  flip(6);
  flip(8, second_group);
  StoreScrub pass;
  EXPECT_TRUE(finish_pass(pass).was_resumed);
  EXPECT_EQ(reported, Indexes{6});
  EXPECT_FALSE(std::filesystem::exists(dir.path() + "/warren-scrub"));
  EXPECT_FALSE(finish_pass(pass).was_resumed);
  EXPECT_EQ(reported, (Indexes{5, 6, 8}));
}

TEST_F(DamageTest, TheScrubContinuesAfterTheLastTableThatItVerified) {
  rewrite(1);
  ASSERT_TRUE(store->database->db().Flush({}, store->database->log()).ok());
  scrub_tables();
  const std::uint64_t both = counts().scrubbed_bytes;
  StoreScrub interrupted, resumed;
  interrupted.read_piece(*store->database, 1);
  interrupted.save(*store->database);
  resumed.read_piece(*store->database, 1);
  EXPECT_EQ(counts().scrubbed_bytes, 2 * both);
}

TEST_F(DamageTest, TheScrubBeginsAgainIfItsPositionIsDamaged) {
  interrupt_scrub_after(5);
  std::fstream(dir.path() + "/warren-scrub", std::ios::in | std::ios::out).put('1');
  StoreScrub pass;
  EXPECT_FALSE(finish_pass(pass).was_resumed);
  EXPECT_EQ(reported, Indexes{5});
}

TEST_F(DamageTest, TheScrubContinuesWithTheNextGroupIfItsOwnIsGone) {
  write_scrub_position(dir.path() + "/warren-scrub",
                       ScrubPosition{0, second_group.next(), Index(9)});
  flip(1, second_group);
  StoreScrub pass;
  finish_pass(pass);
  EXPECT_EQ(reported, Indexes{1});
}

TEST_F(DamageTest, APassEndsAlthoughAGroupGrowsFasterThanItIsRead) {
  LogScrub pass;
  for (std::uint64_t index = 11; !pass.read_piece(*store->database, 1); index += 2) {
    ASSERT_LT(index, 100u);
    store->write({{second_group, std::nullopt, {entry(index), entry(index + 1)}}});
    store->wait_written();
  }
}

TEST_F(DamageTest, TheScrubReadsStagedEntries) {
  scrub();
  const std::uint64_t pass = counts().scrubbed_bytes;
  EntryStager(*store->log, group_one, 1).put(Index(10), std::vector{entry(50)}, Index(50));
  store->committer->flush();
  scrub();
  EXPECT_GT(counts().scrubbed_bytes, 2 * pass + 2000);
  EXPECT_EQ(reported, Indexes{});
}

TEST_F(DamageTest, TheScrubSkipsWhatIsDeleted) {
  snapshot(6);
  store->log->compact(group_one, Index(7));
  store->log->delete_entries(group_one, {{Index(2), Index(4)}});
  store->committer->flush();
  flip(3);
  flip(5);
  scrub();
  EXPECT_EQ(reported, Indexes{5});
}

TEST_F(DamageTest, TheScrubFindsAllEntriesOfAMissingFile) {
  const std::string blob = file(".blob");
  open();
  std::filesystem::remove(blob);
  scrub();
  EXPECT_EQ(reported.size(), 10u);
  EXPECT_THAT(text, HasSubstr(blob));
}

TEST_F(DamageTest, TheScrubNamesADamagedTable) {
  const std::string table = file(".sst");
  std::fstream(table, std::ios::in | std::ios::out | std::ios::binary).seekp(20).put('!');
  scrub();
  EXPECT_EQ(reported, Indexes{0});
  EXPECT_THAT(text, HasSubstr(table));
}

TEST_F(DamageTest, TheScrubFindsTheEntriesOfADeletedFileThatIsStillOpen) {
  const std::string blob = file(".blob");
  EXPECT_EQ(log_from(1), 10u);
  std::filesystem::remove(blob);
  scrub();
  EXPECT_EQ(reported.size(), 10u);
  EXPECT_THAT(text, HasSubstr(blob));
  reported.clear();
  store->log->remove(second_group);
  for (std::uint64_t index = 1; index <= 9; ++index)
    rewrite(index);
  scrub();
  EXPECT_EQ(reported, Indexes{10});
}

TEST_F(DamageTest, TheScrubFindsATableThatIsDamagedOrDeletedBehindTheCache) {
  const std::string table = file(".sst");
  EXPECT_EQ(log_from(1), 10u);
  scrub_tables();
  EXPECT_EQ(text, "");
  EXPECT_EQ(counts().scrubbed_bytes, std::filesystem::file_size(table));
  std::fstream(table, std::ios::in | std::ios::out | std::ios::binary).seekp(20).put('!');
  scrub_tables();
  EXPECT_THAT(std::exchange(text, ""), HasSubstr(table));
  std::filesystem::resize_file(table, 0);
  scrub_tables();
  EXPECT_THAT(std::exchange(text, ""), HasSubstr(table));
  std::filesystem::remove(table);
  scrub_tables();
  EXPECT_THAT(text, HasSubstr(table));
}

TEST_F(DamageTest, TheScrubIgnoresATableThatACompactionHasDeleted) {
  rewrite(1);
  EXPECT_TRUE(store->database->db().Flush({}, store->database->log()).ok());
  TableScrub scrub;
  ASSERT_TRUE(scrub.verify_next(*store->database));
  EXPECT_TRUE(
      store->database->db().CompactRange({}, store->database->log(), nullptr, nullptr).ok());
  EXPECT_TRUE(scrub.verify_next(*store->database));
  EXPECT_EQ(text, "");
}

TEST_F(DamageTest, BytesAreCountedInEveryPassAndADamagedFileOnce) {
  scrub();
  const std::uint64_t pass = counts().scrubbed_bytes;
  EXPECT_GT(pass, 20 * 2000u);
  scrub();
  EXPECT_EQ(counts().scrubbed_bytes, 2 * pass);
  EXPECT_EQ(counts().damaged_files, 0u);
  flip(1);
  flip(5);
  scrub();
  scrub();
  EXPECT_EQ(counts().damaged_files, 1u);
}

TEST(DamageReports, FindTheFileInAnError) {
  EXPECT_EQ(file_named_in("mismatch in /v1.2/a.sst/store/000012.sst offset 0"), "000012.sst");
  EXPECT_EQ(file_named_in("000007.blob: gone"), "000007.blob");
  EXPECT_EQ(file_named_in("Blob CRC mismatch."), "");
}

TEST(DamageReports, OnlyAFailedReadOfATableIsNoErrorOfTheStore) {
  const auto is_ignored = [](rocksdb::Status error) {
    make_damage_listener()->OnBackgroundError(rocksdb::BackgroundErrorReason::kCompaction, &error);
    return error.ok();
  };
  EXPECT_TRUE(is_ignored(rocksdb::Status::PathNotFound("While open a file: 000012.sst")));
  EXPECT_TRUE(is_ignored(rocksdb::Status::IOError("While pread offset 0 len 9: 000012.sst")));
  EXPECT_FALSE(is_ignored(rocksdb::Status::IOError("While appending to file: 000012.sst")));
}

TEST_F(DamageTest, ACompactionThatCannotReadLeavesTheStoreWritable) {
  flip(4);
  rocksdb::CompactRangeOptions copy;
  copy.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForce;
  copy.blob_garbage_collection_policy = rocksdb::BlobGarbageCollectionPolicy::kForce;
  copy.blob_garbage_collection_age_cutoff = 1;
  rocksdb::DB& db = store->database->db();
  EXPECT_TRUE(db.CompactRange(copy, store->database->log(), nullptr, nullptr).IsCorruption());
  EXPECT_EQ(reported, Indexes{0});
  rewrite(4);
  EXPECT_TRUE(db.CompactRange(copy, store->database->log(), nullptr, nullptr).ok());
  EXPECT_EQ(log_from(1), 10u);
}

}  // namespace
}  // namespace warren::storage
