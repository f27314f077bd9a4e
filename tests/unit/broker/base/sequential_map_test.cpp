#include "broker/base/sequential_map.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <map>
#include <random>

namespace warren {
namespace {

using SequenceOfInts = SequentialMap<std::uint32_t, std::uint32_t, std::hash<std::uint32_t>>;
using ExpectedInts = std::map<std::uint32_t, std::uint32_t>;

ExpectedInts items_of(const SequenceOfInts& map) {
  ExpectedInts items;
  map.for_each([&](std::uint32_t key, std::uint32_t value) {
    EXPECT_TRUE(items.empty() || items.rbegin()->first < key) << key << " is out of order";
    items.emplace(key, value);
  });
  return items;
}

TEST(SequentialMap, AKeyThatCameOutOfOrderIsStillKnownWhenTheOthersAreErased) {
  SequenceOfInts map;
  ASSERT_TRUE(map.insert(5, 50));
  ASSERT_TRUE(map.insert(3, 30));
  ASSERT_TRUE(map.erase(5));
  EXPECT_FALSE(map.insert(3, 31));
  EXPECT_EQ(items_of(map), (ExpectedInts{{3, 30}}));
}

TEST(SequentialMap, AnErasedKeyCanBeInsertedAgain) {
  SequenceOfInts map;
  map.insert(1, 10);
  map.insert(2, 20);
  ASSERT_TRUE(map.erase(1));
  EXPECT_EQ(map.find(1), nullptr);
  EXPECT_FALSE(map.erase(1));
  ASSERT_TRUE(map.insert(1, 11));
  EXPECT_EQ(items_of(map), (ExpectedInts{{1, 11}, {2, 20}}));
}

// Most keys rise, and most erases take the oldest, as with consumers that acknowledge in order.
void play(std::uint32_t seed) {
  SCOPED_TRACE(testing::Message() << "seed " << seed);
  std::mt19937 random(seed);
  SequenceOfInts map;
  ExpectedInts expected;
  std::uint32_t newest = 0;
  for (std::uint32_t step = 0; step < 20'000; ++step) {
    const bool in_order = random() % 20 >= seed;
    const auto any = static_cast<std::uint32_t>(newest - random() % (newest / 8 + 1));
    const bool grows = step / 2000 % 2 == 0;
    if (random() % 4 < (grows ? 3u : 1u)) {
      const std::uint32_t key = in_order ? ++newest : any;
      ASSERT_EQ(map.insert(key, step), expected.emplace(key, step).second);
    } else {
      const std::uint32_t key = in_order && !expected.empty() ? expected.begin()->first : any;
      ASSERT_EQ(map.erase(key), expected.erase(key) == 1);
    }
    ASSERT_EQ(map.size(), expected.size());
    const std::uint32_t* found = map.find(any);
    ASSERT_EQ(found != nullptr, expected.contains(any));
    ASSERT_TRUE(found == nullptr || *found == expected.at(any));
  }
  EXPECT_EQ(items_of(map), expected);
}

TEST(SequentialMap, BehavesLikeAnOrderedMap) {
  for (const std::uint32_t seed : {0, 1, 5, 19})
    play(seed);
}

}  // namespace
}  // namespace warren
