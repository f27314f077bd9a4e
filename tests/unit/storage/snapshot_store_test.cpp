#include "storage/snapshot_store.h"

#include <gtest/gtest.h>
#include <rocksdb/db.h>

#include <map>
#include <optional>
#include <vector>

#include "storage/entry_stager.h"
#include "storage/live_entry_reader.h"
#include "tests/unit/storage/fixture.h"

namespace warren::storage {
namespace {

using raft::Index;
using raft::SnapshotMeta;
using raft::Term;
using Parts = std::map<std::string, std::string>;

class SnapshotStoreTest : public testing::Test {
 protected:
  void SetUp() override { reopen(); }
  void reopen() {
    const bool first = !store.has_value();
    store.reset();
    store.emplace(dir.path(), DatabaseOptions{}, 0);
    if (!first) return static_cast<void>(stored = store->load(group_one));
    store->log->create(group_one, self_member);
    store->write({append_write(1, 1, 10)});
    store->wait_written();
  }
  SnapshotWriter writer() {
    return {*store->database, *store->committer, store->mailbox.post(), group_one};
  }
  void commit(SnapshotWriter& writer, std::uint64_t index) {
    bool done = false;
    writer.commit(meta(index), [&] { done = true; });
    store->mailbox.pump_until([&] { return done; });
  }
  void install(SnapshotInstall& install, std::uint64_t index) {
    bool done = false;
    install.commit(meta(index), [&] { done = true; });
    store->mailbox.pump_until([&] { return done; });
  }
  void stage(std::uint64_t applied, const std::vector<raft::Entry>& entries, std::uint64_t through,
             std::optional<std::uint64_t> cluster_id = 7) {
    EntryStager(*store->log, group_one, cluster_id).put(Index(applied), entries, Index(through));
  }
  LiveEntryReader entry_reader() { return {*store->database, *store->pool, group_one}; }
  std::uint64_t log_records() {
    store->committer->flush();
    std::uint64_t count = 0;
    const std::unique_ptr<rocksdb::Iterator> it(
        store->database->db().NewIterator({}, store->database->log()));
    for (it->SeekToFirst(); it->Valid(); it->Next())
      ++count;
    return count;
  }
  static SnapshotMeta meta(std::uint64_t index) {
    return {Index(index), Term(1), {{self_member}, {}}};
  }
  Parts parts() { return parts_of(*SnapshotReader::open(*store->database, group_one)); }
  static Parts parts_of(SnapshotReader& reader) {
    Parts all;
    for (auto some = reader.next_parts(1); !some.empty(); some = reader.next_parts(1))
      for (auto& part : some)
        all[part.key] = part.octets;
    EXPECT_EQ(reader.error(), "");
    return all;
  }
  std::string data(std::uint64_t index) {
    ReadEntry read = store->log->read_entry(group_one, Index(index));
    return read.entry ? std::string(read.entry->bytes()) : "none";
  }

  TempDir dir;
  std::optional<TestStore> store;
  raft::StoredGroup stored;
};

TEST_F(SnapshotStoreTest, ThereIsNoneAtFirst) {
  EXPECT_EQ(SnapshotReader::open(*store->database, group_one), nullptr);
}

TEST_F(SnapshotStoreTest, AnInstallWithinTheOwnLogReplacesOnlyTheParts) {
  {
    SnapshotWriter own = writer();
    own.put("old", "1");
    commit(own, 2);
    SnapshotInstall repair(*store->log, group_one, Index(8));
    repair.put_part("new", "2");
    install(repair, 6);
  }
  reopen();
  EXPECT_EQ(parts(), (Parts{{"new", "2"}}));
  EXPECT_EQ(snapshot_part_keys(*store->database, group_one).size(), 1u);
  EXPECT_EQ(stored.snapshot->index, Index(6));
  EXPECT_EQ(stored.last, Index(10));
  for (std::uint64_t index = 1; index <= 10; ++index)
    EXPECT_NE(data(index), "none") << index;
}

TEST_F(SnapshotStoreTest, ComesBackAfterARestart) {
  SnapshotWriter first = writer();
  first.put("a", "1");
  first.put("b", std::string(700000, 'x'));
  commit(first, 5);
  reopen();
  EXPECT_EQ(stored.snapshot, meta(5));
  EXPECT_EQ(parts(), (Parts{{"a", "1"}, {"b", std::string(700000, 'x')}}));
}

TEST_F(SnapshotStoreTest, WritesOnlyWhatChanged) {
  SnapshotWriter first = writer();
  first.put("a", "1");
  first.put("b", "1");
  first.put("c", "1");
  commit(first, 5);
  SnapshotWriter second = writer();
  second.put("b", "2");
  second.erase("c");
  commit(second, 8);
  EXPECT_EQ(parts(), (Parts{{"a", "1"}, {"b", "2"}}));
  reopen();
  EXPECT_EQ(stored.snapshot->index, Index(8));
  EXPECT_EQ(parts(), (Parts{{"a", "1"}, {"b", "2"}}));
}

TEST_F(SnapshotStoreTest, IsAsIfNeverBegunWhenDropped) {
  SnapshotWriter first = writer();
  first.put("a", "1");
  commit(first, 5);
  {
    SnapshotWriter dropped = writer();
    dropped.put("a", std::string(600000, '2'));
    dropped.put("z", "2");
  }
  EXPECT_EQ(parts(), (Parts{{"a", "1"}}));
  SnapshotWriter third = writer();
  third.put("b", "3");
  commit(third, 6);
  reopen();
  EXPECT_EQ(parts(), (Parts{{"a", "1"}, {"b", "3"}}));
}

TEST_F(SnapshotStoreTest, AReaderKeepsItsStateAndLeavesOutEntriesDeletedMeanwhile) {
  SnapshotWriter first = writer();
  first.put("a", "1");
  first.put("b", "1");
  commit(first, 5);
  auto reader = SnapshotReader::open(*store->database, group_one);
  LiveEntryReader entries = entry_reader();
  SnapshotWriter second = writer();
  second.put("a", "2");
  second.erase("b");
  commit(second, 8);
  store->log->compact(group_one, Index(9));
  store->log->delete_entries(group_one, {{Index(4), Index(4)}});
  store->committer->flush();
  EXPECT_EQ(reader->meta(), meta(5));
  EXPECT_EQ(parts_of(*reader), (Parts{{"a", "1"}, {"b", "1"}}));
  const IndexRuns wanted{{Index(1), Index(5)}};
  auto batch = entries.read(wanted, Index(2), 1);
  ASSERT_EQ(batch.entries.size(), 1u);
  EXPECT_EQ(batch.entries[0].bytes(), "1:3");
  batch = entries.read(wanted, Index(3), 1 << 20);
  ASSERT_EQ(batch.entries.size(), 1u);
  EXPECT_EQ(batch.entries[0].bytes(), "1:5");
  EXPECT_EQ(batch.absent, (IndexRuns{{Index(4), Index(4)}}));
  EXPECT_EQ(entries.snapshot_index(), Index(8));
}

TEST_F(SnapshotStoreTest, AReaderFailsOnceItsReplicaIsGivenUp) {
  SnapshotWriter first = writer();
  commit(first, 5);
  const LiveEntryReader reader = entry_reader();
  ASSERT_EQ(reader.snapshot_index(), Index(5));
  store->log->remove(group_one);
  store->committer->flush();
  EXPECT_EQ(reader.snapshot_index(), std::nullopt);
}

TEST_F(SnapshotStoreTest, AnInstalledSnapshotReplacesMachineAndLog) {
  SnapshotWriter first = writer();
  first.put("old", "1");
  commit(first, 5);
  SnapshotInstall incoming(*store->log, group_one, Index(6));
  incoming.put_part("new", "2");
  stage(6, {make_entry(1, 6, "skipped"), make_entry(3, 8, "live 8"), make_entry(3, 40, "live 40")},
        50);
  EXPECT_EQ(data(8), "1:8") << "before the commit nothing shows";
  install(incoming, 50);
  EXPECT_EQ(parts(), (Parts{{"new", "2"}}));
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(store->log->first(group_one), Index(51));
    EXPECT_EQ(store->log->last(group_one), Index(50));
    EXPECT_EQ(store->log->term(group_one, Index(50)), Term(1));
    EXPECT_EQ(data(6), "1:6");
    EXPECT_EQ(data(7), "none");
    EXPECT_EQ(data(8), "live 8");
    EXPECT_EQ(data(9), "none");
    EXPECT_EQ(data(40), "live 40");
    reopen();
  }
  EXPECT_EQ(stored.snapshot, meta(50));
  store->write({append_write(4, 51, 52)});
  store->wait_written();
  reopen();
  EXPECT_EQ(stored.last, Index(52));
}

TEST_F(SnapshotStoreTest, ASecondInstallKeepsTheEntriesOfTheFirst) {
  SnapshotInstall first(*store->log, group_one, Index(10));
  stage(10, {make_entry(2, 15, "of the first")}, 20);
  install(first, 20);
  SnapshotInstall second(*store->log, group_one, Index(20));
  stage(20, {make_entry(3, 25, "of the second")}, 30);
  second.put_part("p", "2");
  install(second, 30);
  reopen();
  EXPECT_EQ(data(3), "1:3");
  EXPECT_EQ(data(15), "of the first");
  EXPECT_EQ(data(25), "of the second");
  EXPECT_EQ(entry_reader().read({{Index(11), Index(30)}}, Index(), 1 << 20).entries.size(), 2u);
  store->log->delete_entries(group_one, {{Index(15), Index(15)}});
  store->committer->flush();
  EXPECT_EQ(data(15), "none");
}

TEST_F(SnapshotStoreTest, AnInstallThatIsDroppedLeavesNothing) {
  {
    SnapshotInstall dropped(*store->log, group_one, Index(6));
    dropped.put_part("new", std::string(600000, 'x'));
    stage(6, {make_entry(3, 8, "y"), make_entry(3, 12, std::string(600000, 'y'))}, 12,
          std::nullopt);
  }
  reopen();
  EXPECT_EQ(log_records(), 10u);
  EXPECT_EQ(stored.last, Index(10));
  EXPECT_EQ(data(8), "1:8");
  EXPECT_EQ(SnapshotReader::open(*store->database, group_one), nullptr);
}

TEST_F(SnapshotStoreTest, StagingContinuesAfterARestart) {
  ASSERT_TRUE(store->database->set_version(6));
  stage(6, {make_entry(3, 8, "live 8"), make_entry(3, 20, "live 20")}, 25);
  reopen();
  EXPECT_EQ(stored.last, Index(10));
  ASSERT_TRUE(store->log->staged(group_one));
  EXPECT_EQ(store->log->staged(group_one)->through, Index(25));
  stage(9, {make_entry(3, 20, "again"), make_entry(3, 30, "live 30")}, 40);
  SnapshotInstall incoming(*store->log, group_one, Index(9));
  install(incoming, 40);
  reopen();
  EXPECT_FALSE(store->log->staged(group_one));
  EXPECT_EQ(data(6), "1:6");
  EXPECT_EQ(data(8), "live 8");
  EXPECT_EQ(data(20), "live 20");
  EXPECT_EQ(data(30), "live 30");
  EXPECT_EQ(log_records(), 9u);
}

TEST_F(SnapshotStoreTest, StagingStartsAgainInAStoreThatThePreviousReleaseMayOpen) {
  ASSERT_LT(store->database->version(), 6u);
  stage(6, {make_entry(3, 8, "live 8"), make_entry(3, 20, "live 20")}, 25);
  reopen();
  EXPECT_FALSE(store->log->staged(group_one));
  EXPECT_EQ(log_records(), 10u);
}

TEST_F(SnapshotStoreTest, SettledEntriesLeaveTheStagedOnesButNotTheLog) {
  std::vector<raft::Entry> entries;
  for (std::uint64_t index = 11; index <= 40; ++index)
    entries.push_back(make_entry(3, index, "staged"));
  stage(6, entries, 40);
  EntryStager(*store->log, group_one, 7).drop({{Index(1), Index(30)}, {Index(35), Index(35)}});
  EXPECT_EQ(log_records(), 19u);
  EXPECT_EQ(data(10), "1:10");
}

TEST_F(SnapshotStoreTest, StagedEntriesAreDiscardedWhenTheLogContinues) {
  stage(6, {make_entry(3, 8, "live 8"), make_entry(3, 11, "live"), make_entry(3, 20, "live")}, 25);
  store->write({append_write(1, 11, 12)});
  EXPECT_FALSE(store->log->staged(group_one));
  EXPECT_EQ(log_records(), 12u);
  reopen();
  EXPECT_EQ(data(11), "1:11");
}

TEST_F(SnapshotStoreTest, StagedEntriesAreDiscardedWhenTheReplicaHasLostWrites) {
  stage(10, {make_entry(3, 20, "live 20")}, 25);
  store->log->set_abstain(group_one);
  EXPECT_FALSE(store->log->staged(group_one));
  EXPECT_EQ(log_records(), 10u);
}

// A leader reads and sends faster than a disk writes: what came must not pile up.
TEST_F(SnapshotStoreTest, AStagerHasRoomForMoreOnlyOnceTheDiskHasCaughtUp) {
  int rooms = 0;
  {
    EntryStager stager(*store->log, group_one, 7);
    stager.when_room([&] { ++rooms; });
    EXPECT_EQ(rooms, 1) << "at once, with nothing under way";
    stager.put(Index(10), std::vector{make_entry(3, 11, std::string(8 << 20, 'x'))}, Index(11));
    stager.when_room([&] { ++rooms; });
  }
  EXPECT_EQ(rooms, 1) << "8 MiB wait for the disk";
  store->mailbox.pump_until([&] { return rooms == 2; });
}

TEST_F(SnapshotStoreTest, OldEntriesAreReadAheadForAFollower) {
  int reads = 0;
  store->log->on_prefetched = [&](raft::GroupId) { ++reads; };
  ASSERT_FALSE(store->log->prefetch(group_one, Index(3)));
  EXPECT_FALSE(store->log->prefetch(group_one, Index(3)));
  store->mailbox.pump_until([&] { return reads == 1; });
  ASSERT_TRUE(store->log->prefetch(group_one, Index(3)));
  const auto entries = store->log->entries(group_one, Index(3), Index(5), 1 << 20);
  ASSERT_EQ(entries.size(), 3u);
  EXPECT_EQ(entries.back().bytes(), "1:5");
  store->write({append_write(2, 8, 9)});
  store->wait_written();
  EXPECT_EQ(store->log->entries(group_one, Index(8), Index(9), 1 << 20).front().term, Term(2))
      << "what was read ahead has been replaced";
}

TEST_F(SnapshotStoreTest, AStartDropsALongLogBelowTheSnapshot) {
  for (std::uint64_t index = 11; index <= 50; ++index) {
    store->write({{group_one, {}, {make_entry(1, index, std::string(4 << 20, 'x'))}}});
    store->wait_written();
  }
  SnapshotWriter own = writer();
  commit(own, 48);
  reopen();
  EXPECT_EQ(stored.first, Index(49));
  EXPECT_EQ(stored.last, Index(50));
  EXPECT_EQ(data(3), "1:3");
}

}  // namespace
}  // namespace warren::storage
