#include "broker/catalog/topics/leader_epochs.h"

#include <gtest/gtest.h>

#include "tests/unit/broker/catalog/fixture.h"

namespace warren::catalog {
namespace {

class LeaderEpochsTest : public CatalogTest {
 protected:
  using End = LeaderEpochs::End;

  LeaderEpochsTest() {
    for (std::uint32_t node = 1; node <= 3; ++node)
      start(node);
    ok(RaiseLevel{leader_epochs_level});
    ok(CreateTopic{"/", "t"});
    ok(PutParameter{"", internal_component, "journal", "{}"});
  }
  void TearDown() override {
    const std::string bytes = catalog_.snapshot_octets();
    EXPECT_EQ(Catalog::restore(bytes).value().snapshot_octets(), bytes);
  }

  static Stamp time_of(std::uint64_t epoch) { return Stamp((1'767'225'600 + epoch) * 1000); }
  QueueId id(const char* name = "t-0") const { return catalog_.snapshot()->queue("/", name)->id; }
  LeaderEpochs epochs(const char* name = "t-0") const { return {*catalog_.snapshot(), id(name)}; }
  std::int32_t restore(Stamp time, std::uint64_t end, std::vector<EpochStart> saved = {}) {
    ok(LockForRestore{{{"/", "t-0", "journal"}}, time, saved.empty() ? 0 : saved.back().epoch});
    ok(StartEpochs{{{id(), Ordinal(end), saved}}});
    return epochs().current();
  }
};

TEST_F(LeaderEpochsTest, RiseWhateverTheClockSays) {
  EXPECT_EQ(epochs().current(), 0);
  EXPECT_EQ(restore(time_of(50), 9), 50);
  EXPECT_EQ(restore(time_of(50), 9), 51);
  EXPECT_EQ(restore(Stamp(1), 9), 52);
  EXPECT_EQ(restore(Stamp(1), 9, {{70, {}}}), 71);
  const std::int32_t far = restore(Stamp(UINT64_MAX), 9);
  EXPECT_EQ(restore(Stamp(UINT64_MAX), 9), far + 1);
  ok(CreateTopic{"/", "new"});
  EXPECT_EQ(epochs("new-0").current(), far + 1);
  EXPECT_EQ(epochs("new-0").end_of(3), (End{3, Ordinal()}));
}

TEST_F(LeaderEpochsTest, RiseOnlyForTheNameOfADeletedStream) {
  ok(DeleteQueue{id()});
  for (const char* name : {"t-0", "other"})
    ok(DeclareQueue{.vhost = "/",
                    .name = name,
                    .durable = true,
                    .arguments = {{"x-queue-type", "longstr", "stream"}}});
  EXPECT_EQ(epochs().end_of(0), (End{0, Ordinal()}));
  EXPECT_EQ(epochs("other").current(), 0);
  EXPECT_EQ(restore(Stamp(1), 9), 2);
}

TEST_F(LeaderEpochsTest, EndWhereTheNextOneThatSurvivesBegins) {
  restore(time_of(50), 15, {{}, {5, Ordinal(10)}, {8, Ordinal(20)}});
  EXPECT_EQ(epochs().end_of(0), (End{0, Ordinal(10)}));
  EXPECT_EQ(epochs().end_of(8), (End{5, Ordinal(15)}));
  EXPECT_EQ(epochs().end_of(50), (End{50}));
  EXPECT_EQ(epochs().at(Ordinal(14)), 5);
  EXPECT_EQ(epochs().at(Ordinal(15)), 50);
}

TEST_F(LeaderEpochsTest, ALockEndsWithItsJournal) {
  const LockForRestore lock{{{"/", "new", "journal"}}, time_of(1)};
  ok(lock);
  EXPECT_TRUE(give(CreateTopic{"/", "new"}).outcome.error);
  ok(DeleteParameter{"", internal_component, "journal"});
  EXPECT_TRUE(give(lock).outcome.error);
  ok(CreateTopic{"/", "new"});
}

TEST_F(LeaderEpochsTest, ARecoveryTakesTheFirstStartThatANodeFinds) {
  ok(Recover{78, {77}, {NodeId(1)}, {}, time_of(50)});
  const auto waiting = catalog_.snapshot();
  EXPECT_TRUE(awaits_epoch(*waiting, *waiting->queue(id())));
  EXPECT_EQ(announced_epoch(*waiting, id()), 50);
  ok(StartEpochs{{{id(), Ordinal(7)}}});
  ok(StartEpochs{{{id(), Ordinal(9)}}});
  EXPECT_EQ(epochs().end_of(0), (End{0, Ordinal(7)}));
}

}  // namespace
}  // namespace warren::catalog
