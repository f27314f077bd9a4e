#include "broker/raft_group/suspension.h"

#include <gtest/gtest.h>

#include <optional>

namespace warren::raft_group {
namespace {

class SuspensionTest : public testing::Test, public FailureRecords {
 protected:
  std::optional<Failure> find(GroupId) const override { return stored_; }
  void erase(GroupId) override { stored_.reset(); }
  void on_crash(const Failure* failure) override { running_ = failure; }

  Suspension restart() { return {GroupId(1), this}; }
  void crash(Suspension process, const Step& step) {
    process.attempt(step, [this] {
      stored_ = *running_;
      return false;
    });
  }
  void crash_as_leader(Suspension process) {
    process.begin_leader_work();
    stored_ = *running_;
    process.end_leader_work();
  }

  static constexpr Step entry{raft::Index(9), raft::Term(2)};
  static constexpr Step snapshot{raft::Index(5), raft::Term(2), true};

 private:
  std::optional<Failure> stored_;
  const Failure* running_ = nullptr;
};

TEST_F(SuspensionTest, OnlyTheSecondCrashOfTheSameStepBlocksIt) {
  crash(restart(), {entry.index, raft::Term(1)});
  crash(restart(), entry);
  EXPECT_FALSE(restart().is_blocked(entry));
  restart().attempt(snapshot, [] { return true; });
  crash(restart(), entry);
  EXPECT_TRUE(restart().is_blocked(entry));
  EXPECT_FALSE(restart().is_blocked(snapshot));
}

TEST_F(SuspensionTest, ASuccessClearsTheCount) {
  crash(restart(), entry);
  restart().attempt(entry, [] { return true; });
  crash(restart(), entry);
  EXPECT_FALSE(restart().is_blocked(entry));
}

TEST_F(SuspensionTest, ASnapshotThatCrashesARepairEndsTheRepairs) {
  crash(restart(), snapshot);
  crash(restart(), snapshot);
  Suspension process = restart();
  process.begin(snapshot);
  EXPECT_TRUE(process.takes_snapshots());
  constexpr Step newer{raft::Index(20), raft::Term(3), true};
  crash(process, newer);
  Suspension next = restart();
  ASSERT_TRUE(next.is_blocked(newer));
  next.begin(newer);
  EXPECT_FALSE(next.takes_snapshots());
}

TEST_F(SuspensionTest, AnEntryThatFirstFailsInAReplayMayHaveSucceededBefore) {
  Suspension process = restart();
  process.set_stored_last(entry.index);
  crash(process, entry);
  EXPECT_FALSE(find(GroupId(1))->never_succeeded);
}

TEST_F(SuspensionTest, ACommandOfALaterLeaderShowsThatTheEntryHasSucceededThere) {
  crash(restart(), entry);
  crash(restart(), entry);
  Suspension process = restart();
  process.begin(entry);
  process.on_ignored({entry.term, raft::Index(10), raft::EntryKind::command, nullptr});
  process.on_ignored({raft::Term(3), raft::Index(11), raft::EntryKind::no_op, nullptr});
  EXPECT_TRUE(process.current()->never_succeeded);
  process.on_ignored({raft::Term(3), raft::Index(12), raft::EntryKind::command, nullptr});
  EXPECT_FALSE(process.current()->never_succeeded);
}

TEST_F(SuspensionTest, TwoCrashesOfALeaderPreventLeadingAndRepairsForAWhile) {
  crash_as_leader(restart());
  EXPECT_TRUE(restart().may_lead());
  restart().attempt(entry, [] { return true; });
  crash_as_leader(restart());
  Suspension process = restart();
  process.tick(BootTime(1));
  EXPECT_FALSE(process.may_lead());
  process.begin({.index = entry.index, .is_leading = true});
  process.tick(Suspension::leader_crash_memory);
  EXPECT_FALSE(process.takes_snapshots());
  process.tick(Suspension::leader_crash_memory + BootTime(1));
  EXPECT_TRUE(process.takes_snapshots());
  EXPECT_TRUE(restart().may_lead());
}

}  // namespace
}  // namespace warren::raft_group
