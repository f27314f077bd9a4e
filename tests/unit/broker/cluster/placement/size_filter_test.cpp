#include "broker/cluster/placement/size_filter.h"

#include "tests/unit/broker/catalog/fixture.h"

namespace warren::cluster {
namespace {

class SizeFiltering : public catalog::CatalogTest {
 protected:
  SizeFiltering() {
    ok(catalog::RaiseLevel{catalog::spread_level});
    for (const catalog::GroupInfo& group : roster().groups)
      ok(catalog::SettleGroup{group.id, group.changed});
  }

  catalog::Roster roster() const { return catalog_.snapshot()->roster(); }
  // Returns the number of commands.
  int measure(int rounds, std::uint64_t mib) {
    const SizeSample sample{
        NodeId(1), 100'000, 100'000 - other_files_mib_ - mib, {{GroupId(1), mib}}};
    int commands = 0;
    for (int round = 0; round < rounds; ++round)
      if (const auto changes = filter_.add(roster(), {sample})) {
        ok(*changes);
        ++commands;
      }
    return commands;
  }

  SizeFilter filter_;
  std::uint64_t other_files_mib_ = 0;
};

TEST_F(SizeFiltering, ShortBacklogsAreNeverRecorded) {
  for (int burst = 0; burst < 5; ++burst) {
    EXPECT_EQ(measure(SizeFilter::rounds - 1, 50'000), 0);
    EXPECT_EQ(measure(1, 100), 0);
  }
}

TEST_F(SizeFiltering, OnlyThePartThatLastedIsRecorded) {
  measure(SizeFilter::rounds - 1, 5000);
  measure(1, 50'000);
  EXPECT_EQ(roster().groups[1].size_mib, 5000u);
  EXPECT_EQ(measure(SizeFilter::rounds - 1, 100), 0);
  measure(1, 100);
  EXPECT_EQ(roster().groups[1].size_mib, 0u);
}

TEST_F(SizeFiltering, SmallOrAlternatingChangesAreIgnored) {
  measure(SizeFilter::rounds, 5000);
  EXPECT_EQ(measure(100, 5400), 0);
  for (int round = 0; round < 100; ++round)
    EXPECT_EQ(measure(1, round % 2 == 0 ? 1000 : 9000), 0);
}

TEST_F(SizeFiltering, OtherFilesLowerTheCapacityOnceTheyHaveLasted) {
  measure(SizeFilter::rounds, 5000);
  other_files_mib_ = 78'000;
  measure(SizeFilter::rounds - 1, 5000);
  EXPECT_EQ(roster().nodes[0].capacity_mib, 80'000u);
  measure(1, 5000);
  EXPECT_EQ(roster().nodes[0].capacity_mib, 2000u);
}

TEST_F(SizeFiltering, NothingIsRecordedWhileAReplicaMoves) {
  ok(catalog::PlaceGroup{GroupId(1), {{NodeId(2)}}, roster().layout.changed});
  EXPECT_EQ(measure(100, 5000), 0);
}

TEST_F(SizeFiltering, ANodeThatReceivesNothingGetsItsFirstCapacityDuringAMove) {
  ok(catalog::RecordSizes{{{GroupId(1), 5000}}});
  ok(catalog::PlaceGroup{GroupId(1), {{NodeId(1)}}, roster().layout.changed});
  ok(catalog::SettleGroup{GroupId(1), roster().groups[1].changed});
  ok(catalog::PlaceGroup{GroupId(1), {{NodeId(1)}, {NodeId(2)}}, roster().layout.changed});
  EXPECT_FALSE(filter_.add(roster(), {{NodeId(2), 100'000, 90'000}}));
  EXPECT_EQ(measure(100, 9000), 1);
  EXPECT_EQ(roster().nodes[0].capacity_mib, 80'000u);
  EXPECT_EQ(roster().groups[1].size_mib, 5000u);
}

}  // namespace
}  // namespace warren::cluster
