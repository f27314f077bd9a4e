#include "storage/disk/space_reclaimer.h"

#include <gtest/gtest.h>
#include <rocksdb/db.h>

#include <atomic>
#include <fstream>
#include <functional>
#include <map>
#include <random>
#include <thread>
#include <utility>

#include "storage/disk/file_listing.h"
#include "storage/disk/record_filter.h"
#include "storage/entry_stager.h"
#include "storage/live_entry_reader.h"
#include "storage/log_records.h"
#include "storage/snapshot_store.h"
#include "tests/support/no_new_threads.h"
#include "tests/unit/storage/fixture.h"

namespace warren::storage {
namespace {

using raft::Index;

constexpr std::size_t entry_bytes = 20'000;
constexpr SpacePlanConfig small{100'000, 200'000, 1u << 20};

// Trims an entry to its first tenth.
class Tenths final : public RecordTrimmer {
 public:
  std::size_t size() const override { return 100; }
  std::vector<Index> sample(std::size_t, Index end) const override {
    return end > Index(50) ? std::vector{Index(50)} : std::vector<Index>();
  }
  std::size_t weigh(Index, std::string_view data) override { return data.size() / 10; }
  bool may_be_sparse(Index) const override { return true; }
  std::optional<std::string> trim(Index, std::string_view data) const override {
    return std::string(data.substr(0, entry_bytes / 10));
  }
};

class SpaceReclaimerTest : public testing::Test {
 protected:
  void SetUp() override { store.log->create(group_one, self_member); }

  std::unique_ptr<SpaceReclaimer> keeper(bool trims = false) {
    return std::make_unique<SpaceReclaimer>(
        *store.database,
        [trims](raft::GroupId, SnapshotReader&) -> std::unique_ptr<RecordTrimmer> {
          return trims ? std::make_unique<Tenths>() : nullptr;
        },
        small, std::chrono::hours(1));
  }
  std::string body(std::uint64_t index) const {
    std::mt19937_64 random(index);
    std::string bytes(entry_bytes, '\0');
    for (char& byte : bytes)
      byte = static_cast<char>(random());
    return bytes;
  }
  void append_in_memory(std::uint64_t first, std::uint64_t last) {
    raft::GroupWrite write{group_one, std::nullopt, {}};
    for (std::uint64_t i = first; i <= last; ++i)
      write.entries.push_back(make_entry(1, i, body(i)));
    store.write({std::move(write)});
    store.wait_written();
  }
  // Each call writes a separate file.
  void append(std::uint64_t first, std::uint64_t last) {
    append_in_memory(first, last);
    EXPECT_TRUE(store.database->db().Flush({}, store.database->log()).ok());
  }
  void stage(std::uint64_t first, std::uint64_t last) {
    std::vector<raft::Entry> entries;
    for (std::uint64_t i = first; i <= last; ++i)
      entries.push_back(make_entry(1, i, body(i)));
    EntryStager(*store.log, group_one, 1).put(Index(first - 1), entries, Index(last));
    store.committer->flush();
    EXPECT_TRUE(store.database->db().Flush({}, store.database->log()).ok());
  }
  void set_log_option(const std::string& name, std::size_t value) {
    EXPECT_TRUE(store.database->db()
                    .SetOptions(store.database->log(), {{name, std::to_string(value)}})
                    .ok());
  }
  // Five files, of which every twentieth entry is left.
  void append_sparse_files() {
    for (std::uint64_t first = 1; first <= 401; first += 100)
      append(first, first + 99);
    snapshot(500);
    for (std::uint64_t i = 1; i <= 500; i += 20)
      erase({{Index(i), Index(i + 18)}});
  }
  // The contiguous log starts after this index.
  void snapshot(std::uint64_t index) {
    SnapshotWriter writer(*store.database, *store.committer, store.mailbox.post(), group_one);
    bool done = false;
    writer.commit({Index(index), raft::Term(1), {{self_member}, {}}}, [&] { done = true; });
    store.mailbox.pump_until([&] { return done; });
    store.log->compact(group_one, Index(index + 1));
    store.committer->flush();
  }
  void erase(const std::vector<IndexRange>& ranges) {
    store.log->delete_entries(group_one, ranges);
    store.committer->flush();
  }
  std::size_t bytes_in(std::string_view extension) const {
    std::size_t bytes = 0;
    for (const auto& file : std::filesystem::directory_iterator(dir.path())) {
      std::error_code gone;
      const std::size_t size = file.path().extension() == extension ? file.file_size(gone) : 0;
      if (!gone) bytes += size;
    }
    return bytes;
  }
  std::size_t file_bytes() const { return bytes_in(".blob") + bytes_in(".sst"); }
  // RocksDB's threads delete obsolete files after they have reported a flush or compaction as done.
  testing::AssertionResult shrinks_below(std::size_t limit, bool with_wal = false) const {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(10);
    for (;;) {
      const std::size_t bytes = file_bytes() + (with_wal ? bytes_in(".log") : 0);
      if (bytes < limit) return testing::AssertionSuccess();
      if (std::chrono::steady_clock::now() > deadline)
        return testing::AssertionFailure() << "the files still have " << bytes << " bytes";
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
  }
  std::string stored(std::uint64_t index) {
    const ReadEntry read = store.log->read_entry(group_one, Index(index));
    return read.entry ? std::string(read.entry->bytes()) : "none";
  }

  TempDir dir;
  TestStore store{dir.path(), {}, 0};
};

TEST_F(SpaceReclaimerTest, GivesBackWhatIsDeletedThoughNobodyWrites) {
  append(1, 100);
  append(101, 200);
  snapshot(200);
  auto keeps = keeper();
  keeps->look();
  EXPECT_GT(file_bytes(), 200 * entry_bytes) << "all of it is named";
  erase({{Index(1), Index(200)}});
  keeps->look();
  EXPECT_TRUE(shrinks_below(100'000));
}

TEST_F(SpaceReclaimerTest, SurveysOnlyTheGroupsThatChanged) {
  const raft::GroupId idle = group_one.next();
  store.log->create(idle, self_member);
  store.write({raft::GroupWrite{idle, std::nullopt, {make_entry(1, 1, "x")}}});
  store.wait_written();
  SnapshotWriter writer(*store.database, *store.committer, store.mailbox.post(), idle);
  bool done = false;
  writer.commit({Index(1), raft::Term(1), {{self_member}, {}}}, [&] { done = true; });
  store.mailbox.pump_until([&] { return done; });
  append(1, 100);
  snapshot(50);
  std::map<raft::GroupId, int> surveys;
  const MakeTrimmer count = [&](raft::GroupId group, SnapshotReader&) {
    ++surveys[group];
    return std::unique_ptr<RecordTrimmer>();
  };
  SpaceReclaimer reclaimer(*store.database, count, small, std::chrono::hours(1));
  reclaimer.look();
  snapshot(100);
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
  while (surveys[group_one] < 2 && std::chrono::steady_clock::now() < deadline)
    reclaimer.look();
  EXPECT_EQ(surveys[group_one], 2);
  EXPECT_EQ(surveys[idle], 1);
}

TEST_F(SpaceReclaimerTest, GivesBackWhatAStalledReaderKeptOnceThatIsGone) {
  append(1, 100);
  snapshot(100);
  auto reader = SnapshotReader::open(*store.database, group_one);
  erase({{Index(1), Index(100)}});
  auto keeps = keeper();
  keeps->look();
  keeps->look();
  EXPECT_GT(file_bytes(), 100 * entry_bytes);
  reader.reset();
  keeps->look();
  EXPECT_TRUE(shrinks_below(100'000));
}

TEST_F(SpaceReclaimerTest, AReaderThatStallsBetweenEntriesKeepsNothing) {
  append(1, 100);
  snapshot(100);
  LiveEntryReader reader(*store.database, *store.pool, group_one);
  ASSERT_EQ(reader.read({{Index(1), Index(100)}}, Index(), 1).entries.size(), 1u);
  erase({{Index(1), Index(100)}});
  keeper()->look();
  EXPECT_TRUE(shrinks_below(100'000));
}

TEST_F(SpaceReclaimerTest, GivesBackTheWriteAheadLogOfWhatDiedInMemory) {
  append_in_memory(1, 200);
  snapshot(200);
  erase({{Index(1), Index(200)}});
  ASSERT_EQ(file_bytes(), 0u);
  ASSERT_GT(bytes_in(".log"), 200 * entry_bytes);
  keeper()->look();
  EXPECT_TRUE(shrinks_below(100'000, /*with_wal=*/true));
}

TEST_F(SpaceReclaimerTest, GivesBackASnapshotThatBrokeOff) {
  EntryStager stager(*store.log, group_one, 7);
  for (std::uint64_t i = 1; i <= 400; ++i)
    stager.put(Index(), std::vector{make_entry(1, i, body(i))}, Index(i));
  store.committer->flush();
  ASSERT_TRUE(store.database->db().Flush({}, store.database->log()).ok());
  ASSERT_GT(file_bytes(), 100 * entry_bytes);
  store.log->discard_staged(group_one);
  store.committer->flush();
  keeper()->look();
  EXPECT_TRUE(shrinks_below(100'000));
}

TEST_F(SpaceReclaimerTest, CopiesTheFewThatAreLeft) {
  for (std::uint64_t first = 1; first <= 401; first += 100)
    append(first, first + 99);
  snapshot(500);
  auto keeps = keeper();
  keeps->look();
  for (std::uint64_t i = 1; i <= 500; i += 20)
    erase({{Index(i), Index(i + 18)}});
  keeps->look();
  EXPECT_TRUE(shrinks_below(30 * entry_bytes + 100'000));
  for (std::uint64_t i = 20; i <= 500; i += 20)
    EXPECT_EQ(stored(i), body(i));
  EXPECT_EQ(stored(19), "none");
}

TEST_F(SpaceReclaimerTest, TrimsWhatLiesBelowTheLogAlone) {
  append(1, 100);
  snapshot(100);
  append(101, 150);
  auto keeps = keeper(true);
  keeps->look();
  EXPECT_EQ(stored(70), body(70).substr(0, entry_bytes / 10));
  EXPECT_EQ(stored(101), body(101)) << "a follower may ask for it";
  EXPECT_TRUE(shrinks_below(62 * entry_bytes));
}

TEST_F(SpaceReclaimerTest, KeepsStagedEntriesWholeDuringACopy) {
  append(1, 100);
  snapshot(100);
  stage(101, 110);
  keeper(true)->look();
  ASSERT_EQ(stored(70).size(), entry_bytes / 10);
  const ReadEntry staged = read_record(
      *store.database, {group_one, Index(105), store.log->staged(group_one)->generation});
  ASSERT_TRUE(staged.entry);
  EXPECT_EQ(staged.entry->bytes(), body(105));
}

// Has 128 entries, each of which has lost nine tenths. It calls `on_entry` for those of a copy.
class AllSparse final : public RecordTrimmer {
 public:
  explicit AllSparse(std::function<void(Index)> on_entry) : on_entry_(std::move(on_entry)) {}

  std::size_t size() const override { return 128; }
  std::vector<Index> sample(std::size_t, Index end) const override {
    std::vector<Index> found;
    for (std::uint64_t i = 1; i <= size() && Index(i) < end; i += 2)
      found.emplace_back(i);
    return found;
  }
  std::size_t weigh(Index, std::string_view data) override { return data.size() / 10; }
  bool may_be_sparse(Index index) const override {
    on_entry_(index);
    return false;
  }
  std::optional<std::string> trim(Index, std::string_view) const override { return std::nullopt; }

 private:
  const std::function<void(Index)> on_entry_;
};

TEST_F(SpaceReclaimerTest, DoesNotCopyForWhatALongKeptLogCannotLose) {
  append(1, 128);
  const auto copied_with_log_after = [&](std::uint64_t index) {
    snapshot(index);
    const MakeTrimmer make = [](raft::GroupId, SnapshotReader&) {
      return std::make_unique<AllSparse>([](Index) {});
    };
    SpaceReclaimer(*store.database, make, small, std::chrono::hours(1)).look();
    return file_counts(*store.database).copied_bytes.load();
  };
  EXPECT_EQ(copied_with_log_after(4), 0u);
  EXPECT_GT(copied_with_log_after(128), 0u);
}

TEST_F(SpaceReclaimerTest, SweepsBetweenTheStepsOfACopy) {
  append_sparse_files();
  append(501, 600);
  snapshot(600);
  SpacePlanConfig config = small;
  config.step_bytes = 6 * entry_bytes;  // what is left in one file
  const RecordFilter& filter = *RecordFilter::of(*store.database);
  std::vector<std::uint64_t> unswept;  // at the start of each compaction
  const auto on_entry = [&](Index index) {
    if (index != Index(20)) return;
    if (unswept.empty()) erase({{Index(501), Index(600)}});
    unswept.push_back(filter.deleted());
  };
  const MakeTrimmer make = [&](raft::GroupId, SnapshotReader&) {
    return std::make_unique<AllSparse>(on_entry);
  };
  SpaceReclaimer(*store.database, make, config, std::chrono::hours(1)).look();
  ASSERT_GE(unswept.size(), 5u);
  EXPECT_EQ(unswept.front(), 100u);
  EXPECT_EQ(unswept.back(), 0u);
  EXPECT_TRUE(shrinks_below(30 * entry_bytes + 100'000));
}

TEST_F(SpaceReclaimerTest, CopiesTableByTableWhenThereAreManyKeys) {
  set_log_option("target_file_size_base", 1);
  append_sparse_files();
  SpacePlanConfig config = small;
  config.step_bytes = 6 * entry_bytes;
  config.step_key_bytes = 0;
  const MakeTrimmer none = [](raft::GroupId, SnapshotReader&) { return nullptr; };
  SpaceReclaimer(*store.database, none, config, std::chrono::hours(1)).look();
  EXPECT_TRUE(shrinks_below(30 * entry_bytes + 100'000));
  EXPECT_LT(file_counts(*store.database).copied_bytes, 2 * 25 * entry_bytes);
  for (std::uint64_t i = 20; i <= 500; i += 20)
    EXPECT_EQ(stored(i), body(i));
}

TEST_F(SpaceReclaimerTest, ListsManyFilesOnlyWhenAShareOfThemHasChanged) {
  set_log_option("blob_file_size", 1);  // each entry gets a file
  append(1, 640);
  snapshot(640);
  const FileCounts& counts = file_counts(*store.database);
  auto keeps = keeper();
  for (int look = 0; look < 10; ++look)
    keeps->look();
  EXPECT_EQ(counts.listings, 1u) << "while nothing changes";
  for (std::uint64_t index = 641; index <= 670; ++index) {
    append(index, index);
    keeps->look();
  }
  EXPECT_GE(counts.listings, 3u);
  EXPECT_LE(counts.listings, 6u) << "for 30 flushes and their compactions";
  erase({{Index(1), Index(600)}});
  keeps->look();
  EXPECT_TRUE(shrinks_below(70 * entry_bytes + 100'000));
}

// Has 64 entries, of which those below `first_whole` have lost half of their bytes.
class CountedSamples final : public RecordTrimmer {
 public:
  CountedSamples(Index first_whole, int& weighed) : first_whole_(first_whole), weighed_(weighed) {}

  std::size_t size() const override { return 64; }
  std::vector<Index> sample(std::size_t, Index) const override {
    std::vector<Index> all(size());
    for (std::size_t i = 0; i < all.size(); ++i)
      all[i] = Index(i + 1);
    return all;
  }
  std::size_t weigh(Index index, std::string_view data) override {
    ++weighed_;
    return index < first_whole_ ? data.size() / 2 : data.size() - 20;
  }
  bool may_be_sparse(Index) const override { return false; }
  std::optional<std::string> trim(Index, std::string_view) const override { return std::nullopt; }

 private:
  const Index first_whole_;
  int& weighed_;
};

TEST_F(SpaceReclaimerTest, SamplesOnlyAFewLargeEntriesIfTheyHaveLostNothing) {
  for (std::uint64_t i = 1; i <= 64; ++i)
    store.write(
        {raft::GroupWrite{group_one, std::nullopt, {make_entry(1, i, std::string(40'000, 'x'))}}});
  append(65, 65);
  snapshot(65);
  const auto count_samples = [&](Index first_whole) {
    int weighed = 0;
    const MakeTrimmer make = [&](raft::GroupId, SnapshotReader&) {
      return std::make_unique<CountedSamples>(first_whole, weighed);
    };
    SpaceReclaimer(*store.database, make, small, std::chrono::hours(1)).look();
    return weighed;
  };
  EXPECT_EQ(count_samples(Index(1)), 8);
  EXPECT_GE(count_samples(Index(2)), 64);
}

// Signals when a third of the entries has been copied, and delays the rest until the next scan,
// which finds that nothing is needed.
class SettledMeanwhile final : public RecordTrimmer {
 public:
  struct Shared {
    std::atomic<bool> copying = false;
    std::atomic<bool> asked = false;
    std::atomic<int> copied = 0;
  };
  explicit SettledMeanwhile(Shared& shared) : shared_(shared), settled_(shared.copying) {
    if (settled_) set(shared_.asked);
  }

  std::size_t size() const override { return 300; }
  std::vector<Index> sample(std::size_t, Index) const override { return {Index(51)}; }
  std::size_t weigh(Index, std::string_view data) override { return settled_ ? 0 : data.size(); }
  bool may_be_sparse(Index) const override {
    if (settled_ || ++shared_.copied <= 100) return false;
    set(shared_.copying);
    shared_.asked.wait(false);
    // Simulates a slow disk: the whole copy would take seconds.
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
    return false;
  }
  std::optional<std::string> trim(Index, std::string_view) const override { return std::nullopt; }

 private:
  static void set(std::atomic<bool>& flag) {
    flag = true;
    flag.notify_all();
  }

  Shared& shared_;
  const bool settled_;
};

TEST_F(SpaceReclaimerTest, EndsACopyOfWhatIsSettledMeanwhile) {
  for (std::uint64_t first = 1; first <= 801; first += 100)
    append(first, first + 99);
  snapshot(900);
  for (std::uint64_t i = 1; i <= 900; i += 3)
    erase({{Index(i + 1), Index(i + 2)}});
  SettledMeanwhile::Shared shared;
  {
    SpaceReclaimer keeps(
        *store.database,
        [&](raft::GroupId, SnapshotReader&) { return std::make_unique<SettledMeanwhile>(shared); },
        small, std::chrono::milliseconds(20));
    shared.copying.wait(false);
    append(901, 901);
    snapshot(901);
    shared.asked.wait(false);
  }
  EXPECT_LT(shared.copied, 250) << "of 300";
  rocksdb::ColumnFamilyMetaData log;
  store.database->db().GetColumnFamilyMetaData(store.database->log(), &log);
  std::size_t known = 0;
  for (const auto& file : log.blob_files)
    known += file.blob_file_size;
  EXPECT_TRUE(shrinks_below(known + 100'000)) << "what the first copy had written is there";
  EXPECT_EQ(stored(100), body(100));
}

// A later replica of the same group has different records under the same keys.
TEST_F(SpaceReclaimerTest, TrimsNothingOfARecreatedGroup) {
  append(1, 100);
  auto& filter = *RecordFilter::of(*store.database);
  filter.start({{group_one, {std::make_shared<Tenths>(), Index(100)}}});
  store.log->remove(group_one);
  store.log->create(group_one, self_member);
  append(1, 50);
  rocksdb::CompactRangeOptions options;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForce;
  ASSERT_TRUE(
      store.database->db().CompactRange(options, store.database->log(), nullptr, nullptr).ok());
  filter.stop();
  EXPECT_EQ(stored(20), body(20));

  // The same applies if the group is removed while its trimmer is being created.
  filter.prepare();
  const std::map<raft::GroupId, Trimming> made{
      {group_one, {std::make_shared<Tenths>(), Index(51)}}};
  store.log->remove(group_one);
  store.log->create(group_one, self_member);
  append(1, 50);
  filter.start(made);
  ASSERT_TRUE(
      store.database->db().CompactRange(options, store.database->log(), nullptr, nullptr).ok());
  filter.stop();
  EXPECT_EQ(stored(20), body(20));
}

TEST_F(SpaceReclaimerTest, ADamagedTableLetsNoTablesCollectUntilWritesStop) {
  rocksdb::DB& db = store.database->db();
  rocksdb::ColumnFamilyHandle* const log = store.database->log();
  const auto tables = [&] {
    std::string count;
    EXPECT_TRUE(db.GetProperty(log, "rocksdb.num-files-at-level0", &count));
    return std::stoi(count);
  };
  append(1, 10);
  rocksdb::ColumnFamilyMetaData files;
  db.GetColumnFamilyMetaData(log, &files);
  std::fstream(dir.path() + files.levels.at(0).files.at(0).name, std::ios::in | std::ios::out)
      << "damage";
  const auto reclaimer = keeper();
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(120);
  std::string large_table;
  for (std::uint64_t index = 11; index <= 50; ++index) {
    // As after a repair. It also makes all tables overlap, as those of several groups do.
    store.log->rewrite_entry(group_one, make_entry(1, 1, "repaired"), [] {});
    if (index == 35) {
      ASSERT_TRUE(db.Delete({}, log, log_key(group_one, Index(12), 0)).ok());
    }
    for (std::uint64_t other = 1; index == 25 && other <= 500; ++other) {
      const std::string key = log_key(raft::GroupId(2), Index(other), 0);
      ASSERT_TRUE(db.Put({}, log, key, body(other).substr(0, 200)).ok());
    }
    append(index, index);
    if (index == 25) {
      db.GetColumnFamilyMetaData(log, &files);
      large_table = files.levels.at(0).files.at(0).name;
    }
    while (tables() >= 20) {
      ASSERT_LT(std::chrono::steady_clock::now(), deadline);
      reclaimer->look();
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
  }
  EXPECT_TRUE(std::filesystem::exists(dir.path() + large_table)) << "it was merged with small ones";
  EXPECT_EQ(stored(1), "repaired");
  for (std::uint64_t index = 11; index <= 50; ++index)
    EXPECT_EQ(stored(index), index == 12 ? "none" : body(index)) << index;
}

TEST_F(SpaceReclaimerTest, CopiesLaterIfNoThreadCanBeStarted) {
  append_sparse_files();
  const auto reclaimer = keeper();
  {
    const NoNewThreads limit;
    reclaimer->look();
  }
  EXPECT_GT(file_bytes(), 500 * entry_bytes);
  reclaimer->look();
  EXPECT_TRUE(shrinks_below(250 * entry_bytes));
}

}  // namespace
}  // namespace warren::storage
