#include "broker/queue_group/leader/entry_cache.h"

#include <gtest/gtest.h>

namespace warren::queue_group {
namespace {

std::shared_ptr<const EntryContents> contents(std::size_t bytes) {
  auto made = std::make_shared<EntryContents>();
  made->bytes = bytes;
  return made;
}

TEST(EntryCache, TheOldestOfAllCachesGoesFirst) {
  auto room = std::make_shared<CacheRoom>(100);
  EntryCache one(room), other(room);
  one.put(EntryIndex(7), contents(40), CameFrom::log);
  other.put(EntryIndex(1), contents(40), CameFrom::log);
  EXPECT_EQ(room->bytes(), 80u);
  other.put(EntryIndex(2), contents(40), CameFrom::log);
  EXPECT_EQ(one.find(EntryIndex(7)), nullptr);
  EXPECT_NE(other.find(EntryIndex(1)), nullptr);
  EXPECT_EQ(room->bytes(), 80u);
  one.put(EntryIndex(8), contents(60), CameFrom::log);
  EXPECT_EQ(other.find(EntryIndex(1)), nullptr);
  EXPECT_NE(other.find(EntryIndex(2)), nullptr);
  EXPECT_EQ(room->bytes(), 100u);
}

TEST(EntryCache, ALowerLimitEvictsAtOnce) {
  auto room = std::make_shared<CacheRoom>(100);
  EntryCache cache(room);
  cache.put(EntryIndex(1), contents(60), CameFrom::log);
  cache.put(EntryIndex(2), contents(20), CameFrom::log);
  room->set_limit(25);
  EXPECT_EQ(room->bytes(), 20u);
}

TEST(EntryCache, KeepsOneEntryHoweverLarge) {
  auto room = std::make_shared<CacheRoom>(100);
  EntryCache cache(room);
  cache.put(EntryIndex(1), contents(10), CameFrom::log);
  cache.put(EntryIndex(2), contents(1000), CameFrom::log);
  EXPECT_EQ(cache.find(EntryIndex(1)), nullptr);
  EXPECT_NE(cache.find(EntryIndex(2)), nullptr);
}

TEST(EntryCache, AnEntryThatIsThereIsNotCountedAgain) {
  auto room = std::make_shared<CacheRoom>(100);
  EntryCache cache(room);
  cache.put(EntryIndex(1), contents(40), CameFrom::log);
  cache.put(EntryIndex(1), contents(40), CameFrom::log);
  EXPECT_EQ(room->bytes(), 40u);
}

TEST(EntryCache, WhatIsReadBackHasAQuarterOfAFullRoom) {
  auto room = std::make_shared<CacheRoom>(100);
  EntryCache cache(room);
  for (std::uint64_t old = 1; old <= 9; ++old)
    cache.put(EntryIndex(old), contents(10), CameFrom::disk);
  EXPECT_EQ(room->bytes(), 90u);  // nobody else needs it
  for (std::uint64_t recent = 101; recent <= 108; ++recent)
    cache.put(EntryIndex(recent), contents(10), CameFrom::log);
  for (std::uint64_t old = 10; old <= 50; ++old) {
    cache.put(EntryIndex(old), contents(10), CameFrom::disk);
    EXPECT_NE(cache.find(EntryIndex(old)), nullptr);
    EXPECT_NE(cache.find(EntryIndex(old - 1)), nullptr);
  }
  EXPECT_EQ(cache.find(EntryIndex(48)), nullptr);
  for (std::uint64_t recent = 101; recent <= 108; ++recent)
    EXPECT_NE(cache.find(EntryIndex(recent)), nullptr) << recent;
}

TEST(EntryCache, GivesItsRoomBackWhenItGoes) {
  auto room = std::make_shared<CacheRoom>(100);
  EntryCache stays(room);
  {
    EntryCache goes(room);
    goes.put(EntryIndex(1), contents(60), CameFrom::log);
    stays.put(EntryIndex(1), contents(30), CameFrom::log);
  }
  EXPECT_EQ(room->bytes(), 30u);
  stays.put(EntryIndex(2), contents(60), CameFrom::log);
  EXPECT_NE(stays.find(EntryIndex(1)), nullptr);
  stays.put(EntryIndex(3), contents(60), CameFrom::log);
  EXPECT_EQ(stays.find(EntryIndex(1)), nullptr);
}

TEST(RecentEntries, AreTheLastTensOfMebibytes) {
  constexpr std::size_t mib = 1u << 20;
  RecentEntries recent(EntryIndex(5));
  EXPECT_FALSE(recent.contains(EntryIndex(5))) << "from before this leader";
  for (std::uint64_t index = 6; index <= 205; ++index)
    recent.add(EntryIndex(index), mib);
  EXPECT_TRUE(recent.contains(EntryIndex(205 - 30)));
  EXPECT_FALSE(recent.contains(EntryIndex(205 - 70)));
}

}  // namespace
}  // namespace warren::queue_group
