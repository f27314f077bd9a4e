#include "storage/committer.h"

#include <gtest/gtest.h>
#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>

#include <chrono>

#include "tests/unit/storage/fixture.h"

namespace warren::storage {
namespace {

TEST(Committer, KeepsTheOrderOfSubmission) {
  TempDir dir;
  TestStore store(dir.path());
  std::vector<int> filled, done;
  for (int i = 0; i < 50; ++i) {
    Commit commit;
    commit.urgent = i % 3 == 0;
    commit.bytes = 500000;
    commit.fill = [&filled, i](rocksdb::WriteBatch&) { filled.push_back(i); };
    commit.done = [&done, i] { done.push_back(i); };
    store.committer->submit(std::move(commit));
  }
  store.committer->flush();
  EXPECT_EQ(filled.size(), 50u);
  EXPECT_TRUE(std::is_sorted(filled.begin(), filled.end()));
  EXPECT_EQ(done, filled);
}

TEST(Committer, FlushesEarlyWhenEntriesCompressVeryWell) {
  TempDir dir;
  TestStore store(dir.path());
  for (const std::uint64_t expected : {1u, 2u, 0u, 1u}) {
    Commit commit;
    commit.bytes = 64u << 20;
    commit.fill = [&](rocksdb::WriteBatch& batch) { batch.Put(store.database->log(), "k", "v"); };
    store.committer->submit(std::move(commit));
    store.committer->flush();
    std::uint64_t entries = 0;
    ASSERT_TRUE(store.database->db().GetIntProperty(
        store.database->log(), "rocksdb.num-entries-active-mem-table", &entries));
    EXPECT_EQ(entries, expected);
  }
}

TEST(Committer, TellsTheAgeOfTheWriteUnderWay) {
  using std::chrono::steady_clock;
  TempDir dir;
  TestStore store(dir.path());
  store.committer->flush();
  EXPECT_EQ(store.committer->write_age(), steady_clock::duration{});
  steady_clock::duration first{}, later{};
  Commit commit;
  commit.fill = [&](rocksdb::WriteBatch&) {
    while (first == steady_clock::duration{})
      first = store.committer->write_age();
    while (later <= first)
      later = store.committer->write_age();
  };
  store.committer->submit(std::move(commit));
  store.committer->flush();
  EXPECT_GT(later, first);
  EXPECT_EQ(store.committer->write_age(), steady_clock::duration{});
}

}  // namespace
}  // namespace warren::storage
