#include "storage/integrity/disk_store_history.h"

#include <gtest/gtest.h>

#include "tests/unit/storage/fixture.h"

namespace warren::storage {
namespace {

namespace fs = std::filesystem;

struct OneRun {
  explicit OneRun(const std::string& directory) : store(directory) {}
  // Returns the position after the write.
  StorePosition write() {
    store.log->create(raft::GroupId(++groups), self_member);
    store.write({append_write(1, 1, 1, raft::GroupId(groups))});
    store.wait_written();
    return history->runs().back();
  }
  bool is_behind(const StorePosition& reported) const {
    return storage::is_behind(history->runs(), reported);
  }

  static inline std::uint32_t groups = 0;
  TestStore store;
  std::unique_ptr<DiskStoreHistory> history =
      *DiskStoreHistory::begin_run(*store.database, *store.committer);
};

TEST(DiskStoreHistory, RestartsAreNoRollback) {
  const TempDir dir;
  const StorePosition first = OneRun(dir.path()).write();
  const StorePosition second = OneRun(dir.path()).write();
  OneRun third(dir.path());
  EXPECT_FALSE(third.is_behind(first));
  EXPECT_FALSE(third.is_behind(second));
  EXPECT_FALSE(third.is_behind(third.write()));
  EXPECT_FALSE(third.is_behind({}));
}

TEST(DiskStoreHistory, ACopyLacksLaterWritesOfItsRunAndLaterRuns) {
  const TempDir dir, copy;
  StorePosition before, after;
  {
    OneRun run(dir.path());
    before = run.write();
    fs::copy(dir.path(), copy.path());
    fs::remove(fs::path(copy.path()) / "warren-synced");  // or the store itself would notice
    after = run.write();
  }
  const StorePosition later_run = OneRun(dir.path()).write();
  for (int start = 0; start < 2; ++start) {
    OneRun restored(copy.path());
    for (int i = 0; i < 9; ++i)
      restored.write();
    EXPECT_FALSE(restored.is_behind(before));
    EXPECT_TRUE(restored.is_behind(after));
    EXPECT_TRUE(restored.is_behind(later_run)) << "the same run number, and a higher sequence";
  }
}

TEST(DiskStoreHistory, ALossThatWasHandledIsNotReportedAgain) {
  const TempDir dir;
  const StorePosition lost{7, 42, 900}, also_lost{9, 43, 950};
  {
    OneRun run(dir.path());
    EXPECT_TRUE(run.is_behind(also_lost));
    run.history->forget_runs(lost.run);
  }
  const OneRun run(dir.path());
  EXPECT_FALSE(run.is_behind(lost));
  EXPECT_FALSE(run.is_behind(also_lost));
}

TEST(DiskStoreHistory, ACopyThatIsNoticedStillKnowsWhatItHasLost) {
  const TempDir dir, copy;
  StorePosition before, after;
  {
    OneRun run(dir.path());
    before = run.write();
    fs::copy(dir.path(), copy.path());
    after = run.write();
  }
  const StorePosition later_run = OneRun(dir.path()).write();
  for (int start = 0; start < 2; ++start) {
    OneRun restored(copy.path());
    restored.history->forget_runs(later_run.run);
    EXPECT_FALSE(restored.history->has_lost(restored.write()));
    EXPECT_FALSE(restored.history->has_lost(before));
    EXPECT_TRUE(restored.history->has_lost(after));
    EXPECT_TRUE(restored.history->has_lost(later_run));
  }
}

TEST(DiskStoreHistory, RemembersPeersWithoutAdvancingItsOwnPosition) {
  const TempDir dir;
  const PeerPosition peer{77, {3, 0xabcdef, 1234}, {{1, 5, 10}, {2, 6, 20}}, 3, 2, true};
  {
    OneRun run(dir.path());
    const StorePosition before = run.write();
    run.history->remember(2, peer);
    run.store.committer->flush();
    EXPECT_EQ(run.history->runs().back(), before);
    EXPECT_GT(run.write().sequence, before.sequence);
  }
  const OneRun run(dir.path());
  EXPECT_EQ(run.history->peer(2), peer);
  EXPECT_EQ(run.history->peer(3), std::nullopt);
}

TEST(DiskStoreHistory, KeepsItsOwnRecordAcrossRestarts) {
  const TempDir dir;
  const OwnHistory own{4, first_run_after(2), true};
  {
    const OneRun run(dir.path());
    EXPECT_EQ(run.history->own(), OwnHistory());
    run.history->set_own(own);
    run.store.committer->flush();
  }
  EXPECT_EQ(OneRun(dir.path()).history->own(), own);
}

TEST(StoreHistory, ARunThatIsNoLongerRecordedIsNoRollback) {
  const std::vector<StorePosition> runs{{300, 1, 50}, {301, 2, 60}};
  EXPECT_FALSE(is_behind(runs, {299, 9, 40}));
  EXPECT_TRUE(is_behind(runs, {302, 9, 40}));
}

}  // namespace
}  // namespace warren::storage
