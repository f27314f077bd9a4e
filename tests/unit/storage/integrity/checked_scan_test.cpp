// The first block of a level's second table is damaged, which an iterator of RocksDB 7.8 skips.
#include "storage/integrity/checked_scan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rocksdb/write_batch.h>

#include <cstdint>
#include <fstream>
#include <optional>
#include <string>
#include <vector>

#include "storage/integrity/damage_reports.h"
#include "storage/live_entry_reader.h"
#include "storage/snapshot_store.h"
#include "tests/unit/storage/fixture.h"

namespace warren::storage {
namespace {

using raft::Index;
using testing::HasSubstr;

class SkippedTableTest : public testing::Test {
 protected:
  SkippedTableTest() {
    open();
    store->log->create(group_one, self_member);
  }
  void open() {
    store.reset();
    store.emplace(dir.path(), DatabaseOptions{}, 0);
  }
  rocksdb::DB& db() { return store->database->db(); }

  // Moves what was written into a table of its own on the last level, and returns its path.
  std::string make_table(rocksdb::ColumnFamilyHandle* family) {
    store->committer->flush();
    EXPECT_TRUE(db().Flush({}, family).ok());
    rocksdb::ColumnFamilyMetaData tables;
    db().GetColumnFamilyMetaData(family, &tables);
    std::vector<std::string> made;
    EXPECT_TRUE(
        db().CompactFiles({}, family, {tables.levels[0].files.at(0).name}, 6, -1, &made).ok());
    return made.at(0);
  }
  // Entries 1 to 10 are in the first table, and 11 to 20 in the one that is returned.
  std::string write_two_tables() {
    store->write({append_write(1, 1, 10)});
    make_table(store->database->log());
    store->write({append_write(1, 11, 20)});
    return make_table(store->database->log());
  }
  void snapshot(std::uint64_t index) {
    SnapshotWriter writer(*store->database, *store->committer, store->mailbox.post(), group_one);
    writer.commit({Index(index), raft::Term(1), {{self_member}, {}}}, [] {});
    store->log->compact(group_one, Index(index + 1));
    store->committer->flush();
  }
  void damage(const std::string& table) {
    store.reset();
    std::fstream(table, std::ios::in | std::ios::out | std::ios::binary).seekp(6).put('!');
  }

  TempDir dir;
  std::optional<TestStore> store;
};

TEST_F(SkippedTableTest, TheLogDoesNotEndEarlyAtAStart) {
  const std::string table = write_two_tables();
  damage(table);
  open();
  const auto loaded = store->log->load(group_one);
  ASSERT_FALSE(loaded) << "the log ends at " << loaded->last.value;
  EXPECT_THAT(loaded.error().text, HasSubstr(table));
}

TEST_F(SkippedTableTest, ASnapshotWaitsUntilTheHiddenEntriesAreRewritten) {
  const std::string table = write_two_tables();
  snapshot(20);
  damage(table);
  open();
  store->load(group_one);
  std::vector<Index> reported;
  watch_damage(*store->database, [&](const Damage& one) { reported.push_back(one.index); });
  LiveEntryReader reader(*store->database, *store->pool, group_one);
  const IndexRuns wanted{{Index(1), Index(20)}};
  auto batch = reader.read(wanted, Index(), 1u << 20);
  EXPECT_EQ(batch.entries.size(), 10u);
  EXPECT_THAT(batch.error, HasSubstr(table));
  EXPECT_EQ(batch.through, Index(10));
  ASSERT_EQ(reported.size(), 10u);
  for (const Index index : reported)
    store->log->rewrite_entry(group_one, make_entry(1, index.value, "copy"), [] {});
  store->committer->flush();
  batch = reader.read(wanted, Index(10), 1u << 20);
  EXPECT_EQ(batch.entries.size(), 10u);
  EXPECT_EQ(batch.error, "");
  EXPECT_TRUE(batch.absent.empty());
}

TEST_F(SkippedTableTest, ALongGapDoesNotHideTheDamageBehindIt) {
  store->write({append_write(1, 1, 1000)});
  make_table(store->database->log());
  store->write({append_write(1, 1001, 1010)});
  const std::string table = make_table(store->database->log());
  snapshot(1010);
  store->log->delete_entries(group_one, {{Index(2), Index(1000)}});
  store->committer->flush();
  damage(table);
  open();
  const auto batch = LiveEntryReader(*store->database, *store->pool, group_one)
                         .read({{Index(1), Index(1010)}}, Index(), 1u << 20);
  EXPECT_EQ(batch.entries.size(), 1u);
  EXPECT_THAT(batch.error, HasSubstr("entry 1001"));
  EXPECT_EQ(batch.absent, (IndexRuns{{Index(2), Index(1000)}}));
}

TEST_F(SkippedTableTest, AStoreDoesNotOpenWithoutSomeOfItsGroups) {
  std::string table;
  for (const std::uint32_t group : {1u, 2u}) {
    rocksdb::WriteBatch batch;
    batch.Put(store->database->state(), state_key(StateTag::member, raft::GroupId(group)),
              encode(self_member));
    ASSERT_TRUE(db().Write({}, &batch).ok());
    table = make_table(store->database->state());
  }
  damage(table);
  const auto opened = Database::open(dir.path(), {});
  ASSERT_FALSE(opened);
  EXPECT_THAT(opened.error().text, HasSubstr(table));
}

TEST_F(SkippedTableTest, ACheckedScanOmitsDeletedRanges) {
  rocksdb::ColumnFamilyHandle* family = store->database->identity();
  for (const char* key : {"x1", "x2", "x3"})
    ASSERT_TRUE(db().Put({}, family, key, "").ok());
  ASSERT_TRUE(db().DeleteRange({}, family, "x2", "x3").ok());
  std::string keys;
  EXPECT_TRUE(scan_checked(db(), family, "x", "y", [&](auto key, auto) { keys += key; }).ok());
  EXPECT_EQ(keys, "x1x3");
}

}  // namespace
}  // namespace warren::storage
