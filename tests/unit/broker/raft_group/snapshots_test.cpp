// A leader's state names no entries, and one of its followers is away.
#include "broker/raft_group/snapshots.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace warren::raft_group {
namespace {

struct CountingState final : GroupState {
  std::vector<StatePart> take_parts(bool) override { return {}; }
  std::vector<StatePart> parts() const override { return {}; }
  Result<void> restore(const std::string&, const std::string&) override { return {}; }
  void apply(raft::Index index) { applied_ = EntryIndex(index.value); }
};

struct LargeReplica final : Replica {
  GroupState& state() override { return counting; }
  std::unique_ptr<GroupState> make_state() const override { return nullptr; }
  std::unique_ptr<GroupState> replace_state(std::unique_ptr<GroupState> state) override {
    return state;
  }
  Result<void> apply(const raft::Entry&) override { return {}; }
  bool on_applied(BootTime, IndexRanges&) override { return false; }
  std::uint64_t stored_messages() const override { return 1'000'000; }
  bool defers_snapshots() const override { return defers; }
  void lead(Term, Stamp, BootTime) override {}
  bool leads() const override { return true; }
  void end(NodeId) override {}
  void on_message(session::ToHost, BootTime) override {}
  void on_lost(NodeId, BootTime) override {}
  bool act(BootTime) override { return false; }
  BootTime next_deadline() const override { return never; }

  CountingState counting;
  bool defers = false;
};

struct CompactedStore final : GroupStore, raft::LogStore {
  void write(std::uint64_t, std::vector<raft::GroupWrite>) override {}
  std::vector<raft::Entry> entries(raft::GroupId, raft::Index, raft::Index,
                                   std::uint64_t) override {
    return {};
  }
  std::optional<raft::Term> term(raft::GroupId, raft::Index) override { return std::nullopt; }
  raft::LogStore& log() override { return *this; }
  void create(raft::GroupId, raft::MemberId, bool) override {}
  void remove(raft::GroupId) override {}
  void set_abstain(raft::GroupId) override {}
  void clear_abstain(raft::GroupId) override {}
  void keep_time(raft::GroupId, const KeptTime&) override {}
  std::optional<KeptTime> kept_time(raft::GroupId) const override { return std::nullopt; }
  void compact(raft::GroupId, raft::Index first) override { log_start = first; }
  raft::Index first(raft::GroupId) const override { return log_start; }
  void delete_entries(raft::GroupId, const std::vector<EntryRange>& ranges) override {
    deleted_through = ranges.back().last;
  }
  void read_entries(raft::GroupId, std::vector<raft::Index>, EntryReader) override {}
  void write_snapshot(raft::GroupId, const raft::SnapshotMeta&, std::vector<StatePart>,
                      std::function<void()> done) override {
    done();
  }
  Result<void> load_snapshot(
      raft::GroupId,
      const std::function<Result<void>(const std::string&, const std::string&)>&) override {
    return {};
  }
  bool is_short_of_space() const override { return is_short; }

  raft::Index log_start{1}, deleted_through;
  bool is_short = false;
};

class IdleGroupTest : public testing::Test {
 protected:
  // The group writes a snapshot after each of 100 entries, and is then idle for a minute.
  IdleGroupTest() {
    for (raft::Index index(1); index.value <= 100; index = index.next()) {
      replica.counting.apply(index);
      snapshots.on_entry({raft::Term(1), index, raft::EntryKind::no_op, nullptr});
      idle_for(1);
    }
    idle_for(60);
  }
  void idle_for(int seconds) {
    while (seconds-- > 0)
      snapshots.tick({.configuration_committed = true}, now += Milliseconds(1000));
  }
  LogReaders readers() const { return {true, {follower}}; }

  const SnapshotConfig config{.log_bytes_min = 1, .log_bytes = 1, .retain_bytes = 0};
  CompactedStore store;
  LargeReplica replica;
  raft::MemberProgress follower{.member = {2, 2, 1}, .match = raft::Index(10)};
  BootTime now{};
  Snapshots snapshots{raft::GroupId(1), config, store, replica, [this] { return readers(); }, now};
};

TEST_F(IdleGroupTest, ADeferredSnapshotIsWrittenOnceItIsAllowedOrNeeded) {
  const auto is_written_after = [this](const std::function<void()>& change) {
    replica.defers = true;
    const raft::Index index = snapshots.index().next();
    replica.counting.apply(index);
    snapshots.on_entry({raft::Term(1), index, raft::EntryKind::no_op, nullptr});
    snapshots.on_settled();
    idle_for(60);
    EXPECT_LT(snapshots.index(), index);
    change();
    idle_for(1);
    return snapshots.index() == index;
  };
  EXPECT_TRUE(is_written_after([this] { replica.defers = false; }));
  EXPECT_TRUE(is_written_after([this] { snapshots.provide(snapshots.index().next()); }));
  EXPECT_TRUE(is_written_after([this] { store.is_short = true; }));
}

TEST_F(IdleGroupTest, ReleasesItsLogWhenTheFollowerHasReturned) {
  EXPECT_EQ(store.deleted_through, raft::Index(10));
  follower.recently_active = true;
  follower.match = raft::Index(100);
  idle_for(6);
  EXPECT_EQ(store.deleted_through, raft::Index(100));
}

TEST_F(IdleGroupTest, ReleasesItsLogWhenTheDiskFills) {
  EXPECT_EQ(store.log_start, raft::Index(11));
  store.is_short = true;
  idle_for(6);
  EXPECT_EQ(store.deleted_through, raft::Index(100));
}

}  // namespace
}  // namespace warren::raft_group
