// Group 1 has a state at entry 5, and the moment is at entry 7. The catalog is empty.
#include "broker/archive/restore/replay.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/broker/archive/archive_fixture.h"

namespace warren::archive {
namespace {

class ReplayTest : public testing::Test, public ReplayTarget {
 public:
  void put_parts(raft::GroupId, std::vector<storage::SnapshotPart>) override { seen += "parts "; }
  void put_stored(raft::GroupId, std::vector<raft::Entry> entries) override { note('s', entries); }
  void commit_state(raft::GroupId, const raft::SnapshotMeta&) override { seen += "state "; }
  void append(raft::GroupId, std::vector<raft::Entry> entries) override { note('a', entries); }

 protected:
  ReplayTest() {
    record.add_groups();
    proto::ArchivedGroup& group = *record.add_groups();
    group.mutable_base()->set_log_from(10);
    group.set_log_to(20);
    group.mutable_state()->set_index(5);
    group.mutable_state()->set_objects(1);
    const std::vector<storage::SnapshotPart> parts{{"key", "bytes"}};
    bucket.add(state_name, encode_parts(parts));
  }
  void note(char call, const std::vector<raft::Entry>& entries) {
    for (const raft::Entry& entry : entries)
      seen += fmt::format("{}{}{} ", call, entry.index.value, entry.bytes());
  }
  void add_log(Number number, Payload payload) {
    bucket.add(DataName{DataName::Kind::log, DataName::shared, number}.in("T"), std::move(payload));
  }
  std::string replay() {
    const Moment moment{.positions = {raft::Index(0), raft::Index(7)},
                        .timeline = "T",
                        .record = std::make_shared<proto::ArchiveRecord>(record)};
    const OnProgress go_on = [](const auto&) { return true; };
    auto planned = Replay::plan(bucket, moment, go_on);
    if (!planned) return planned.error().text;
    const auto done = planned->read_queue_groups(*this);
    return done ? seen : done.error().text;
  }

  const std::string state_name = DataName{DataName::Kind::state, raft::GroupId(1)}.in("T");
  MapBucket bucket;
  proto::ArchiveRecord record;
  std::string seen;
};

TEST_F(ReplayTest, StoresUpToTheStateAndAppendsUpToTheMoment) {
  add_log(10, run_with(run_head(1, 0, 4, 5), {2}));
  add_log(20, run_with(run_head(1, 4, 8), {5, 6, 7, 8}));
  EXPECT_EQ(replay(), "parts s2x s5x state a6x a7x ");
}

TEST_F(ReplayTest, IgnoresAbandonedRunsThatAreAheadOrTooNewForTheState) {
  add_log(10, run_with(run_head(1, 0, 4, 6), {}));
  add_log(11, run_with(run_head(1, 5, 6), {6}, "ahead"));
  add_log(12, run_with(run_head(1, 0, 4, 5), {2}));
  add_log(13, run_with(run_head(1, 4, 5), {5}));
  add_log(20, run_with(run_head(1, 4, 7), {5, 6, 7}));
  bucket.objects[DataName{DataName::Kind::log, DataName::shared, 21}.in("T")] = "not needed";
  EXPECT_EQ(replay(), "parts s2x s5x state a6x a7x ");
}

TEST_F(ReplayTest, NamesTheFirstMissingEntry) {
  add_log(10, run_with(run_head(1, 0, 4, 5), {2}));
  add_log(20, run_with(run_head(1, 5, 7), {6, 7}));
  EXPECT_THAT(replay(), testing::HasSubstr("with entry 5 of group 1 is missing under T/log/"));
}

TEST_F(ReplayTest, NamesAMissingObjectOfTheState) {
  bucket.objects.clear();
  EXPECT_THAT(replay(), testing::HasSubstr(state_name + " is missing"));
}

}  // namespace
}  // namespace warren::archive
