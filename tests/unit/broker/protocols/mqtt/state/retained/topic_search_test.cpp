#include "broker/protocols/mqtt/state/retained/topic_search.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <random>
#include <string>
#include <vector>

#include "broker/protocols/mqtt/codec/topic.h"

namespace warren::mqtt {
namespace {

// The levels include characters on both sides of '/'.
std::string random_topic_levels(std::mt19937& random, bool with_wildcards) {
  constexpr const char* levels[] = {"", "a", "a-", "a.b", "a0", "ab", "b", "$s", "+", "+", "#"};
  std::string text;
  do
    text.append("/").append(levels[random() % (with_wildcards ? 11 : 8)]);
  while (text.back() != '#' && (text.size() == 1 || random() % 3 != 0));
  return text.substr(1);
}

TEST(TopicSearch, FindsWhatAComparisonOfEveryTopicFinds) {
  std::mt19937 random(1);
  RetainedTopics topics;
  for (Ordinal ordinal; ordinal.value < 1500; ++ordinal)
    topics.put({random_topic_levels(random, false), ordinal, Stamp(random() % 5)});
  for (int round = 0; round < 1000; ++round) {
    const std::string filter = random_topic_levels(random, true);
    TopicSearch search{filter, Ordinal(), Stamp(1), 1 + random() % 50, 16u << random() % 10};
    std::vector<Ordinal> expected, found;
    topics.visit_by_ordinal(Ordinal(), [&](const RetainedTopic& topic) {
      if (topic.deadline != Stamp(1) && mqtt::topic_matches(filter, topic.name))
        expected.push_back(topic.ordinal);
      return true;
    });
    for (queue::IndexMatches page{{}, Ordinal()}; page.next;) {
      search.from = *page.next;
      page = search_topics(topics, search);
      ASSERT_LE(page.ordinals.size(), search.max_matches);
      found.insert(found.end(), page.ordinals.begin(), page.ordinals.end());
    }
    ASSERT_TRUE(found == expected) << filter;
  }
}

TEST(TopicSearch, OnlyAFilterThatSpansManyTopicsNeedsSeveralCalls) {
  RetainedTopics topics;
  for (std::uint64_t n = 0; n < 20'000; ++n)
    topics.put({fmt::format("site{}/device{}/state", n % 20, n), Ordinal(n), Stamp()});
  for (const char* filter : {"site7/device19007/state", "site7/device19007/#", "+/device19007/+"}) {
    const queue::IndexMatches page = search_topics(topics, {filter, Ordinal(), Stamp()});
    EXPECT_TRUE(page.ordinals == std::vector{Ordinal(19007)} && !page.next) << filter;
  }
  EXPECT_TRUE(search_topics(topics, {"+/+/other", Ordinal(), Stamp()}).next == Ordinal(4096));
}

}  // namespace
}  // namespace warren::mqtt
