// A table of the column family "state" is damaged while the store is open.
#include "storage/integrity/state_rebuild.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rocksdb/db.h>

#include <fstream>
#include <map>

#include "storage/integrity/damage_reports.h"
#include "storage/integrity/state_copy.h"
#include "storage/keys.h"
#include "storage/snapshot_store.h"
#include "tests/unit/storage/fixture.h"

namespace warren::storage {
namespace {

class StateRebuildTest : public testing::Test {
 protected:
  using Parts = std::map<std::string, std::string>;
  using enum StateRebuild::Progress;

  // The oldest table is in the last level, and two newer ones lie above it.
  StateRebuildTest() {
    open();
    store->log->create(group_one, self_member, /*abstain=*/true);
    store->write({append_write(1, 1, 10)});
    vote(1);
    snapshot(3, {{"a", "1"}, {"b", "1"}});
    flush();
    EXPECT_TRUE(db().CompactRange({}, store->database->state(), nullptr, nullptr).ok());
    store->log->clear_abstain(group_one);
    snapshot(4, {{"b", "2"}});
    table = flush();
    vote(2);
    flush();
    open();
    store->load(group_one);
  }
  // Without a cache, every read of a table goes to the file.
  void open() {
    store.reset();
    store.emplace(dir.path(), DatabaseOptions{.block_cache_bytes = 0, .boot_id = {}}, 0);
  }
  rocksdb::DB& db() { return store->database->db(); }
  // Returns the name of the new table.
  std::string flush() {
    EXPECT_TRUE(db().Flush({}, store->database->state()).ok());
    rocksdb::ColumnFamilyMetaData family;
    db().GetColumnFamilyMetaData(store->database->state(), &family);
    return file_named_in(family.levels.at(0).files.at(0).name);
  }
  std::string path() const { return dir.path() + "/" + table; }
  void flip() const {
    std::fstream(path(), std::ios::in | std::ios::out | std::ios::binary).seekp(20).put('!');
  }
  void vote(std::uint64_t term) {
    store->write({{group_one, raft::HardState{raft::Term(term), self_member, {}}, {}}});
    store->wait_written();
  }
  void commit(auto& writer, std::uint64_t index) {
    bool durable = false;
    writer.commit({raft::Index(index), raft::Term(1), {{self_member}, {}}},
                  [&] { durable = true; });
    store->mailbox.pump_until([&] { return durable; });
  }
  void snapshot(std::uint64_t index, const Parts& parts) {
    SnapshotWriter writer(*store->database, *store->committer, store->mailbox.post(), group_one);
    for (const auto& [key, bytes] : parts)
      writer.put(key, bytes);
    commit(writer, index);
  }
  Parts parts() {
    Parts all;
    const auto reader = SnapshotReader::open(*store->database, group_one);
    if (!reader) return all;
    for (const SnapshotPart& part : reader->next_parts(1u << 20))
      all[part.key] = part.octets;
    return all;
  }
  StateRebuild::Progress step() { return rebuild.step(*store->database, table).value(); }
  bool take_request() { return StateCopy::of(*store->database).take_rewrite_request(group_one); }

  TempDir dir;
  std::optional<TestStore> store;
  std::string table;
  StateRebuild rebuild;
};

TEST_F(StateRebuildTest, ASnapshotIsWrittenBesideADamagedTable) {
  flip();
  snapshot(5, {{"a", "3"}, {"b", "3"}});
  EXPECT_EQ(parts(), (Parts{{"a", "3"}, {"b", "3"}}));
}

TEST_F(StateRebuildTest, ASnapshotIsInstalledAndReadBesideADamagedTable) {
  flip();
  SnapshotInstall install(*store->log, group_one, raft::Index(4));
  install.put_part("c", "1");
  commit(install, 20);
  EXPECT_EQ(parts(), (Parts{{"c", "1"}}));
}

TEST_F(StateRebuildTest, AStoreWithADamagedTableIsRefusedWithItsName) {
  store.reset();
  flip();
  const auto opened = Database::open(dir.path(), {});
  ASSERT_FALSE(opened);
  EXPECT_THAT(opened.error().text, testing::HasSubstr(path()));
}

TEST_F(StateRebuildTest, TheTableGoesOnlyWhenEveryPartIsWrittenAgain) {
  flip();
  EXPECT_FALSE(take_request());
  EXPECT_EQ(step(), waiting);
  EXPECT_TRUE(take_request());
  EXPECT_FALSE(take_request());
  snapshot(5, {{"b", "3"}});
  EXPECT_EQ(step(), waiting);
  snapshot(5, {{"a", "1"}});
  EXPECT_EQ(step(), done);
  EXPECT_FALSE(std::filesystem::exists(path()));
  EXPECT_EQ(step(), not_needed);
  EXPECT_FALSE(db().GetOptions(store->database->state()).disable_auto_compactions);
  open();
  const raft::StoredGroup stored = store->load(group_one);
  EXPECT_EQ(stored.hard_state.term, raft::Term(2));
  EXPECT_EQ(stored.hard_state.vote, self_member);
  EXPECT_FALSE(stored.abstain) << "its deletion was in the damaged table";
  EXPECT_EQ(parts(), (Parts{{"a", "1"}, {"b", "3"}}));
}

TEST_F(StateRebuildTest, APartThatOnlyTheIndexListsIsWaitedFor) {
  snapshot(5, {{"c", "1"}});
  const StateCopy& copy = StateCopy::of(*store->database);
  EXPECT_TRUE(copy.with_prefix(state_key(StateTag::data, group_one)).empty());
  EXPECT_EQ(step(), waiting);
  snapshot(5, {{"a", "1"}, {"b", "2"}});
  EXPECT_EQ(step(), waiting);
  snapshot(5, {{"c", "1"}});
  EXPECT_EQ(step(), done);
}

TEST_F(StateRebuildTest, WhatIsWrittenMeanwhileIsKept) {
  std::filesystem::remove(path());
  EXPECT_EQ(step(), waiting);
  vote(3);
  snapshot(5, {{"a", "3"}, {"b", "3"}});
  flush();
  EXPECT_EQ(step(), done);
  open();
  EXPECT_EQ(store->load(group_one).hard_state.term, raft::Term(3));
  EXPECT_EQ(parts(), (Parts{{"a", "3"}, {"b", "3"}}));
}

TEST_F(StateRebuildTest, PartsOfAnInstallThatBeganEarlierAreWaitedFor) {
  SnapshotInstall install(*store->log, group_one, raft::Index(4));
  const std::string large(300'000, 'c');
  install.put_part("c", large);
  store->committer->flush();
  flush();
  EXPECT_EQ(step(), waiting);
  commit(install, 20);
  EXPECT_EQ(step(), waiting);
  snapshot(20, {{"c", large}});
  EXPECT_EQ(step(), done);
  EXPECT_EQ(parts(), (Parts{{"c", large}}));
}

TEST_F(StateRebuildTest, AGroupThatIsRemovedIsNotWaitedFor) {
  flip();
  EXPECT_EQ(step(), waiting);
  store->log->remove(group_one);
  store->committer->flush();
  EXPECT_EQ(step(), done);
  open();
  EXPECT_TRUE(GroupLog::stored_groups(*store->database).value().empty());
}

TEST_F(StateRebuildTest, ATableAboveOneThatCannotBeDroppedNeedsASecondAttempt) {
  EXPECT_EQ(step(), waiting);
  rocksdb::ColumnFamilyMetaData family;
  db().GetColumnFamilyMetaData(store->database->state(), &family);
  const rocksdb::LevelMetaData& last = family.levels.back();
  ASSERT_TRUE(
      db().CompactFiles({}, store->database->state(), {last.files.at(0).name}, last.level).ok());
  snapshot(5, {{"a", "3"}, {"b", "3"}});
  EXPECT_FALSE(rebuild.step(*store->database, table));
  EXPECT_EQ(step(), waiting);
  snapshot(5, {{"a", "3"}, {"b", "3"}});
  EXPECT_EQ(step(), done);
}

}  // namespace
}  // namespace warren::storage
