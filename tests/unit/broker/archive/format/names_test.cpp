#include "broker/archive/format/names.h"

#include <gtest/gtest.h>

#include <string>

namespace warren::archive {
namespace {

using Kind = DataName::Kind;
constexpr Number some_number = Number{3} << counter_bits | 0xfff;

TEST(ArchiveNames, AreAStoredFormat) {
  EXPECT_EQ((Timeline{0x1a2b, 1, 0xff}.name()), "000000001a2b-0001-00000000000000ff");
  EXPECT_EQ((RecordName{some_number, 16, 17}.in("T")), "T/records/fffffffcfffff/000-10-11");
  EXPECT_EQ((DataName{Kind::log, DataName::shared, some_number, 0, 2}.in("T")),
            "T/log/0000000300000/fff-00000002-ffffffff");
  EXPECT_EQ((DataName{Kind::base, raft::GroupId(10), 5, some_number, 2}.in("T")),
            "T/bases/a/0000000000000005/0000000300000/fff-00000002");
  EXPECT_EQ((DataName{Kind::state, raft::GroupId(10), 5, 0, 2}.in("T")),
            "T/states/a/0000000000000005/00000002");
}

TEST(ArchiveNames, AreReadBackOnlyInTheirTimelineAndWithoutAdditions) {
  for (const Kind kind : {Kind::log, Kind::base, Kind::state}) {
    const std::string name =
        DataName{kind, raft::GroupId(7), some_number, kind == Kind::base ? 9u : 0u, 3}.in("T");
    EXPECT_EQ(DataName::parse("T", name).value_or(DataName()).in("T"), name);
    EXPECT_FALSE(DataName::parse("U", name));
    EXPECT_FALSE(DataName::parse("T", name + ".bak"));
    EXPECT_FALSE(RecordName::parse("T", name));
  }
  const std::string record = RecordName{some_number, 1, 2}.in("T");
  EXPECT_EQ(RecordName::parse("T", record).value_or(RecordName()).number, some_number);
  EXPECT_FALSE(RecordName::parse("T", record + "~"));
  EXPECT_FALSE(DataName::parse("T", "T/log/"));
  EXPECT_FALSE(Timeline::parse("README"));
}

TEST(ArchiveNames, SortTheLogForwardsAndTheRecordsBackwards) {
  EXPECT_LT((DataName{Kind::log, DataName::shared, some_number, 0, 16}.in("T")),
            (DataName{Kind::log, raft::GroupId(1), some_number + 1}.in("T")));
  EXPECT_LT((DataName{Kind::log, DataName::shared, some_number, 0, 9}.in("T")),
            (DataName{Kind::log, raft::GroupId(1), some_number, 0, 16}.in("T")));
  EXPECT_GT(RecordName{some_number}.in("T"), RecordName{some_number + 1}.in("T"));
}

}  // namespace
}  // namespace warren::archive
