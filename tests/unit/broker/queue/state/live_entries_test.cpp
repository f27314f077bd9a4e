#include "broker/queue/state/live_entries.h"

#include <gtest/gtest.h>

#include <iterator>
#include <set>
#include <vector>

namespace warren::queue {
namespace {

TEST(LiveEntries, AnEntryDiesWithItsLastReference) {
  LiveEntries live;
  live.add(EntryIndex(5), 2);
  EXPECT_FALSE(live.release(EntryIndex(5)));
  EXPECT_TRUE(live.release(EntryIndex(5)));
  EXPECT_EQ(live.references(EntryIndex(5)), 0u);
  EXPECT_EQ(live.size(), 0u);
}

TEST(LiveEntries, CountsTheEntriesAboveAnyIndex) {
  LiveEntries live;
  std::set<std::uint64_t> expected;
  for (std::uint64_t entry = 300'000; entry > 7; entry -= 7) {
    live.add(EntryIndex(entry), 2);
    expected.insert(entry);
  }
  // A whole region in the middle becomes empty, and so does the last one.
  std::erase_if(expected, [&live](std::uint64_t entry) {
    live.release(EntryIndex(entry));
    return ((entry > 60'000 && entry < 140'000) || entry > 250'000) &&
           live.release(EntryIndex(entry));
  });
  live.add(EntryIndex(400'000));
  expected.insert(400'000);
  for (const std::uint64_t after : {0, 8, 255, 256, 65'535, 65'536, 196'607, 200'000, 400'000})
    EXPECT_EQ(live.size_above(EntryIndex(after)), static_cast<std::uint64_t>(std::distance(
                                                      expected.upper_bound(after), expected.end())))
        << after;
}

TEST(LiveEntries, AddingNothingMakesNothingLive) {
  LiveEntries live;
  live.add(EntryIndex(5), 0);
  EXPECT_EQ(live.size(), 0u);
}

TEST(LiveEntries, CountsBeyondAnOctet) {
  LiveEntries live;
  for (int i = 0; i < 300; ++i)
    live.add(EntryIndex(9));
  live.add(EntryIndex(9), 10'000);
  EXPECT_EQ(live.references(EntryIndex(9)), 10'300u);
  for (int i = 0; i < 10'299; ++i)
    EXPECT_FALSE(live.release(EntryIndex(9)));
  EXPECT_TRUE(live.release(EntryIndex(9)));
}

TEST(LiveEntries, AreVisitedInOrderAboveAnIndexUntilTheVisitorStops) {
  LiveEntries live;
  for (std::uint64_t i : {700, 3, 260, 4})
    live.add(EntryIndex(i));
  std::vector<EntryIndex> seen;
  live.for_each(EntryIndex(3), [&](EntryIndex entry) {
    seen.push_back(entry);
    return seen.size() < 2;
  });
  EXPECT_EQ(seen, (std::vector{EntryIndex(4), EntryIndex(260)}));
}

TEST(LiveEntries, AMillionEntriesCostLittleMoreThanAnOctetEach) {
  LiveEntries live;
  for (std::uint64_t i = 1; i <= 1'000'000; ++i)
    live.add(EntryIndex(i));
  EXPECT_LT(live.memory_octets(), 2u << 20);
}

TEST(LiveEntriesDeathTest, ReleasingWhatIsNotLiveEndsTheProcess) {
  LiveEntries live;
  EXPECT_DEATH(live.release(EntryIndex(1)), "not live");
  live.add(EntryIndex(2));
  EXPECT_DEATH(live.release(EntryIndex(1)), "not live");
}

}  // namespace
}  // namespace warren::queue
