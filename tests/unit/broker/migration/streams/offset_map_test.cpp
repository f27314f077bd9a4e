#include "broker/migration/streams/offset_map.h"

#include <gtest/gtest.h>

#include <boost/json/serialize.hpp>

#include "broker/migration/streams/tracking.h"

namespace warren::migration {
namespace {

// The source has a gap at 15 to 19, and the destination one at 103.
OffsetMap map_with_gaps() {
  OffsetMap map;
  for (const OffsetMap::Run run :
       {OffsetMap::Run{10, 100, 0}, {10, 100, 3}, {13, 104, 2}, {20, 106, 5}})
    map.add(run);
  return map;
}

TEST(OffsetMap, AConsumerContinuesWithTheSameRecord) {
  const OffsetMap map = map_with_gaps();
  EXPECT_EQ(map.runs().size(), 3u);
  EXPECT_EQ(map.translate(9), std::nullopt);
  for (const auto& [next, there] :
       {std::pair{10u, 100u}, {12, 102}, {13, 104}, {17, 106}, {21, 107}, {25, 111}, {99, 111}})
    EXPECT_EQ(map.translate(next), there) << next;
  EXPECT_EQ(map.inverse().translate(107), 21u);
}

TEST(OffsetMap, ASavedMapIsSmallAndNeverSkipsARecord) {
  CopyState state{.id = UINT64_MAX - 1, .offsets = {{"app", {5, 7}}}};
  for (std::uint64_t i = 0; i < 5000; ++i)
    state.map.add({2 * i, i, 1});
  const CopyState loaded = CopyState::of(parsed(json::serialize(state.to_json())));
  EXPECT_EQ(loaded.id, state.id);
  EXPECT_EQ(loaded.offsets, state.offsets);
  EXPECT_LE(loaded.map.runs().size(), 256u);
  EXPECT_EQ(loaded.map.destination_end(), 5000u);
  for (std::uint64_t next = 0; next < 10'000; ++next)
    ASSERT_LE(loaded.map.translate(next).value(), state.map.translate(next).value());
}

OffsetPlan plan_for(const NamedNumbers& source, const CopiedOffsets& copied) {
  return {source, 1, copied, [](std::uint64_t next) { return map_with_gaps().translate(next); }};
}

TEST(OffsetPlan, OnlyChangedOffsetsAreCopiedAndAnImpossibleOneIsNamed) {
  const CopiedOffsets copied{{"same", {11, 101}}, {"back", {20, 106}}, {"capped", {21, 105}}};
  const OffsetPlan plan = plan_for(
      {{"same", 11}, {"back", 10}, {"capped", 21}, {"old", 3}, {"max", UINT64_MAX}}, copied);
  EXPECT_EQ(plan.changed(), (CopiedOffsets{{"back", {10, 100}}, {"capped", {21, 107}}}));
  EXPECT_EQ(plan.untranslated(), (std::vector<std::string>{"max", "old"}));
}

TEST(OffsetPlan, AnOffsetThatAConsumerStoredAtTheDestinationStays) {
  const CopiedOffsets copied{{"untouched", {10, 100}}, {"moved", {10, 100}}};
  const OffsetPlan plan =
      plan_for({{"untouched", 11}, {"moved", 11}, {"foreign", 11}, {"new", 11}}, copied);
  const NamedNumbers there{{"untouched", 100}, {"moved", 109}, {"foreign", 2}};
  const OffsetPlan::Decision decision = plan.decide(there, false);
  EXPECT_EQ(decision.writes, (NamedNumbers{{"new", 101}, {"untouched", 101}}));
  EXPECT_EQ(decision.conflicts, std::vector<std::string>{"foreign"});
  EXPECT_EQ(plan.decide(there, true).writes.size(), 4u);
}

}  // namespace
}  // namespace warren::migration
