#include "broker/protocols/mqtt/subscriptions/filter_index.h"

#include <gtest/gtest.h>
#include <algorithm>

#include "broker/protocols/mqtt/codec/topic.h"
#include "broker/protocols/mqtt/subscriptions/subscription.h"

namespace warren::mqtt {
namespace {

using Found = std::vector<const Subscription*>;

// All sequences of up to three of these levels.
std::vector<std::string> names_from(const std::vector<std::string>& levels) {
  std::vector<std::string> names = levels;
  for (std::size_t i = 0; std::ranges::count(names[i], '/') < 2; ++i)
    for (const std::string& level : levels)
      names.push_back(names[i] + "/" + level);
  return names;
}

Found matches_in(const FilterIndex& index, std::string_view name) {
  Found found;
  index.match(name, found);
  std::ranges::sort(found);
  return found;
}

TEST(FilterIndex, AgreesWithAComparisonOfEachFilterWhileFiltersAreRemoved) {
  std::vector<Subscription> all;
  for (const std::string& filter : names_from({"a", "$b", "", "+", "#"}))
    if (is_valid_filter(filter)) all.push_back({.text = filter});
  FilterIndex index(FilterIndex::Syntax::topic);
  for (const Subscription& subscription : all)
    index.add(subscription.text, subscription);
  const std::vector<std::string> topics = names_from({"a", "$b", "", "c"});
  for (std::size_t first = 0; first < all.size(); ++first) {
    for (const std::string& topic : topics) {
      Found expected;
      for (std::size_t i = first; i < all.size(); ++i)
        if (topic_matches(all[i].text, topic)) expected.push_back(&all[i]);
      ASSERT_EQ(matches_in(index, topic), expected) << topic;
    }
    ASSERT_EQ(index.find(all[first].text), &all[first]);
    index.remove(all[first].text, all[first]);
    ASSERT_EQ(index.find(all[first].text), nullptr);
  }
  EXPECT_TRUE(index.empty());
}

TEST(FilterIndex, ARoutingKeyMayContainWildcardsAndBeginWithADollar) {
  FilterIndex index(FilterIndex::Syntax::routing_key);
  const std::vector<Subscription> all(3);
  index.add("*.*", all[0]);
  index.add("*.*", all[1]);
  index.add("*.#", all[2]);
  for (const char* key : {"$a.b", "*.*", "a.#"})
    EXPECT_EQ(matches_in(index, key), (Found{&all[0], &all[1], &all[2]})) << key;
  index.remove("*.*", all[0]);
  EXPECT_EQ(matches_in(index, "a.b"), (Found{&all[1], &all[2]}));
  EXPECT_EQ(matches_in(index, "a/b"), Found{&all[2]});
}

}  // namespace
}  // namespace warren::mqtt
