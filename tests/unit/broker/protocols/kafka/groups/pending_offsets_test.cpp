#include "broker/protocols/kafka/groups/pending_offsets.h"

#include "tests/unit/broker/protocols/kafka/groups/group_rig.h"

namespace warren::kafka {
namespace {

using namespace std::chrono_literals;
using enum ErrorCode;

class KafkaPendingOffsets : public GroupRig {
 protected:
  static constexpr GroupTransaction first{7, 0, 1}, second{7, 0, 2}, other{8, 0, 1};

  ErrorCode run_and_save(GroupAction action) {
    const ErrorCode error = run(std::move(action)).error;
    save();
    return error;
  }
  ErrorCode open(GroupTransaction which) {
    return run_and_save(group_action::OpenTransaction{which, GroupId(3)});
  }
  ErrorCode write(GroupTransaction which, std::int64_t offset, const std::string& id = "",
                  std::int32_t generation = -1) {
    which.number = 0;
    return run_and_save(
        group_action::CommitInTransaction{which, {offsets("a", offset).topics, {id}, generation}});
  }
  void end(GroupTransaction which, bool commits = true) {
    EXPECT_EQ(run_and_save(group_action::EndTransaction{which, commits}), none);
  }
  bool is_stable() const { return check_fetch(table.find(key), {key, true}).unstable.empty(); }
};

TEST_F(KafkaPendingOffsets, AnOffsetIsUnstableUntilItsMarker) {
  EXPECT_EQ(write(first, 5), invalid_txn_state);
  EXPECT_EQ(open(first), none);
  EXPECT_EQ(write(first, 5), none);
  EXPECT_EQ(open(first), none);
  EXPECT_FALSE(is_stable());
  EXPECT_EQ(committed("a"), std::nullopt);
  end(first);
  EXPECT_EQ(write(first, 6), invalid_txn_state);
  open(second);
  EXPECT_EQ(write(second, 7), none);
  end(first);
  EXPECT_FALSE(is_stable());
  end({7, 1, 2}, false);
  EXPECT_EQ(write(second, 8), invalid_producer_epoch);
  EXPECT_TRUE(is_stable());
  EXPECT_EQ(committed("a"), 5);
}

TEST_F(KafkaPendingOffsets, AMarkerStopsItsOpeningAndCommitsNoOlderTransaction) {
  end(first, false);
  EXPECT_EQ(open(first), invalid_txn_state);
  open(other);
  EXPECT_EQ(write(other, 5), none);
  end({8, 0, 2});
  EXPECT_FALSE(table.has_open_transactions());
  EXPECT_EQ(committed("a"), std::nullopt);
  pass(12min);
  save();
  EXPECT_EQ(table.memory_bytes(), 0u);
}

TEST_F(KafkaPendingOffsets, TheGenerationIsCheckedForTheWriteAndNotForTheMarker) {
  form({"m"});
  open(first);
  EXPECT_EQ(write(first, 1, "x", 1), unknown_member_id);
  EXPECT_EQ(write(first, 2, "m", 0), illegal_generation);
  EXPECT_EQ(write(first, 3), none);
  EXPECT_EQ(write(first, 4, "m", 1), none);
  join("n");
  join("m");
  ASSERT_EQ(state(), GroupState::completing_rebalance);
  end(first);
  EXPECT_EQ(committed("a"), 4);
}

TEST_F(KafkaPendingOffsets, TheLatestWriteWinsInAnyOrderOfMarkers) {
  open(first);
  open(other);
  write(first, 1);
  commit("", -1, 2);
  write(other, 3);
  end(first);
  EXPECT_EQ(committed("a"), 2);
  end(other);
  EXPECT_EQ(committed("a"), 3);
}

TEST_F(KafkaPendingOffsets, ADelayedWriteReplacesNothingAndEntersNoLaterTransaction) {
  open(first);
  write(first, 5);
  connection = 2;
  EXPECT_EQ(write(first, 4), write_conflict);
  EXPECT_EQ(commit("", -1, 4), write_conflict);
  connection = 1;
  end(first, false);
  open(second);
  const group_action::CommitInTransaction late{second, offsets("a", 6)};
  const GroupOutcome conflict = run(late);
  EXPECT_EQ(conflict.error, write_conflict);
  EXPECT_EQ(run(late, conflict.value).error, none);
}

TEST_F(KafkaPendingOffsets, AnOpenTransactionIsListedAndKeepsItsGroup) {
  retention_ms = 1'000;
  commit("", -1, 1);
  open(first);
  write(first, 9);
  EXPECT_TRUE(list_open_transactions(table, {1}, stamp()).empty());
  pass(20min);
  const auto listed = list_open_transactions(table, {1}, stamp());
  EXPECT_EQ(listed.at(0).transaction, first);
  EXPECT_EQ(listed.at(0).coordinator, GroupId(3));
  EXPECT_EQ(run(group_action::Delete()).error, non_empty_group);
  EXPECT_EQ(run(group_action::DeleteOffsets{"a", {0}}).error, group_subscribed_to_topic);
  EXPECT_EQ(committed("a"), 1);
  end(first);
  EXPECT_EQ(run_and_save(group_action::Delete()), none);
}

TEST_F(KafkaPendingOffsets, ATruncationLowersThem) {
  open(first);
  write(first, 9);
  run_and_save(group_action::Truncate{{{stream("a"), 4}}});
  end(first);
  EXPECT_EQ(committed("a"), 4);
}

TEST_F(KafkaPendingOffsets, AMarkerNeedsNoRoom) {
  open(first);
  write(first, 5);
  group_action::Commit filler = offsets("b", 1);
  for (const std::size_t bytes : {4096u, 0u}) {
    filler.topics[0].partitions[0].metadata.resize(bytes);
    while (run(filler).error == none)
      ++filler.topics[0].partitions[0].partition;
  }
  EXPECT_EQ(run(group_action::OpenTransaction{other}).error, invalid_commit_offset_size);
  const std::size_t full = table.memory_bytes();
  EXPECT_EQ(run(group_action::EndTransaction{other}).error, none);
  end(first);
  EXPECT_EQ(committed("a"), 5);
  EXPECT_LE(table.memory_bytes(), full);
}

}  // namespace
}  // namespace warren::kafka
