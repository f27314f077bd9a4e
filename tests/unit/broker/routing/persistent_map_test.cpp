#include "broker/routing/persistent_map.h"

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <string>

namespace warren::routing {
namespace {

struct Item {
  std::string name;
  int value = 0;
};
struct Traits {
  using Key = std::string_view;
  static Key key(const Item& item) { return item.name; }
  static std::uint64_t hash(const Key& key) { return hash_octets(key); }
};
// All keys in one bucket at the bottom of the trie.
struct Colliding : Traits {
  static std::uint64_t hash(const Key&) { return 7; }
};

template <typename Map>
void expect_same(const Map& map, const std::map<std::string, int>& model) {
  ASSERT_EQ(map.size(), model.size());
  for (const auto& [name, value] : model) {
    const Item* item = map.find(name);
    ASSERT_NE(item, nullptr) << name;
    EXPECT_EQ(item->value, value);
  }
  std::size_t visited = 0;
  map.for_each([&](const Item& item) {
    ++visited;
    EXPECT_EQ(model.at(item.name), item.value);
  });
  EXPECT_EQ(visited, model.size());
}

template <typename Map>
void compare_with_model(int keys, int steps) {
  std::mt19937_64 random(1);
  Map map;
  std::map<std::string, int> model;
  for (int step = 0; step < steps; ++step) {
    const std::string name = "key-" + std::to_string(random() % static_cast<unsigned>(keys));
    if (random() % 2 == 0) {
      map.put(Item{name, step});
      model[name] = step;
    } else {
      EXPECT_EQ(map.erase(name), model.erase(name) == 1);
    }
  }
  expect_same(map, model);
  while (!model.empty()) {
    EXPECT_TRUE(map.erase(model.begin()->first));
    model.erase(model.begin());
  }
  expect_same(map, model);
}

TEST(PersistentMap, ChangesInPlaceSpareEveryCopy) {
  std::mt19937_64 random(1);
  PersistentMap<Item, Traits> map, copy;
  std::map<std::string, int> model, copied;
  for (int step = 0; step < 20'000; ++step) {
    const std::string name = std::to_string(random() % 2000);
    if (random() % 3 == 0) {
      EXPECT_EQ(map.erase(name), model.erase(name) == 1);
    } else {
      map.put(Item{name, step});
      model[name] = step;
    }
    if (random() % 300 != 0) continue;
    expect_same(copy, copied);
    copy = map;
    copied = model;
  }
}

TEST(PersistentMap, AgreesWithAnOrdinaryMap) {
  compare_with_model<PersistentMap<Item, Traits>>(2000, 20000);
}

TEST(PersistentMap, SurvivesKeysThatAllCollide) {
  compare_with_model<PersistentMap<Item, Colliding>>(20, 2000);
}

// By name: the values before and after, -1 where there is none.
using Differences = std::map<std::string, std::pair<int, int>>;

template <typename Map>
void compare_changes_with_model(unsigned keys) {
  std::mt19937_64 random(2);
  const auto value_of = [](const Item* item) { return item == nullptr ? -1 : item->value; };
  Map map;
  int value = 0;
  for (int round = 0; round < 300; ++round) {
    const Map before = map;
    Differences wanted, found;
    for (std::uint64_t left = random() % 40; left > 0; --left) {
      const std::string name = std::to_string(random() % keys);
      if (random() % 3 == 0)
        map.erase(name);
      else
        map.put(Item{name, ++value});
      wanted[name] = {value_of(before.find(name)), value_of(map.find(name))};
    }
    std::erase_if(wanted, [](const auto& one) { return one.second.first == one.second.second; });
    map.for_each_change(before, [&](const Item* was, const Item* is) {
      const std::string& name = (is != nullptr ? is : was)->name;
      EXPECT_TRUE(found.try_emplace(name, value_of(was), value_of(is)).second) << name;
    });
    ASSERT_EQ(found, wanted) << "round " << round;
  }
}

TEST(PersistentMap, TellsEachChangeOnce) {
  compare_changes_with_model<PersistentMap<Item, Traits>>(2000);
  compare_changes_with_model<PersistentMap<Item, Colliding>>(20);
}

TEST(PersistentMap, GrowsFromAndShrinksToOneItem) {
  for (int steps = 1; steps < 60; ++steps) {
    compare_with_model<PersistentMap<Item, Traits>>(3, steps);
    compare_with_model<PersistentMap<Item, Colliding>>(3, steps);
  }
  compare_changes_with_model<PersistentMap<Item, Traits>>(2);
  compare_changes_with_model<PersistentMap<Item, Colliding>>(2);
}

TEST(PersistentMap, CopyIsUnaffectedByLaterChanges) {
  PersistentMap<Item, Traits> map;
  for (int i = 0; i < 1000; ++i)
    map.put(Item{std::to_string(i), i});
  const auto before = map;
  for (int i = 0; i < 1000; ++i) {
    if (i % 2 == 0)
      map.erase(std::to_string(i));
    else
      map.put(Item{std::to_string(i), -i});
  }
  EXPECT_EQ(map.size(), 500u);
  EXPECT_EQ(before.size(), 1000u);
  for (int i = 0; i < 1000; ++i)
    EXPECT_EQ(before.find(std::to_string(i))->value, i);
}

TEST(PersistentMap, CopySharesWhatDidNotChange) {
  PersistentMap<Item, Traits> map;
  for (int i = 0; i < 1000; ++i)
    map.put(Item{std::to_string(i), i});
  const auto before = map;
  map.put(Item{"17", 99});
  int shared = 0;
  before.for_each([&](const Item& item) { shared += map.find(item.name) == &item; });
  EXPECT_EQ(shared, 999);
}

TEST(PersistentMap, SortedGivesTheOrderAskedFor) {
  PersistentMap<Item, Traits> map;
  for (const char* name : {"c", "a", "b"})
    map.put(Item{name, 0});
  std::string order;
  for (const Item* item : map.sorted([](const Item& a, const Item& b) { return a.name < b.name; }))
    order += item->name;
  EXPECT_EQ(order, "abc");
}

TEST(PersistentMap, EraseOfWhatIsNotThereChangesNothing) {
  PersistentMap<Item, Traits> map;
  EXPECT_FALSE(map.erase("none"));
  map.put(Item{"one", 1});
  EXPECT_FALSE(map.erase("none"));
  EXPECT_EQ(map.size(), 1u);
  EXPECT_EQ(map.find_shared("none"), nullptr);
  EXPECT_EQ(map.find_shared("one")->value, 1);
}

}  // namespace
}  // namespace warren::routing
