#include "broker/protocols/mqtt/codec/topic.h"

#include <gtest/gtest.h>

namespace warren::mqtt {
namespace {

std::string translated_key(std::string_view topic, bool sparkplug = false) {
  std::string key = "stale";
  to_routing_key(topic, sparkplug, key);
  return key;
}

std::string translated_topic(std::string_view key, bool sparkplug = false) {
  std::string topic = "stale";
  to_topic(key, sparkplug, topic);
  return topic;
}

TEST(MqttTopic, WildcardsMustBeWholeLevels) {
  for (const char* filter : {"#", "+", "/", "a/+/#", "+//+", "a.*", "$share/g/#", "$share"})
    EXPECT_TRUE(parse_filter(filter)) << filter;
  for (const char* filter :
       {"", "a#", "#/", "a/+b", "$share/g", "$share/g/", "$share//a", "$share/+/a"})
    EXPECT_FALSE(parse_filter(filter)) << filter;
}

TEST(MqttTopic, FiltersAreLimitedInBytesAndLevels) {
  EXPECT_TRUE(is_valid_filter(std::string(max_filter_bytes, 'a')));
  EXPECT_FALSE(is_valid_filter(std::string(max_filter_bytes + 1, 'a')));
  EXPECT_TRUE(is_valid_filter(std::string(max_filter_levels - 1, '/')));
  EXPECT_FALSE(is_valid_filter(std::string(max_filter_levels, '/')));
}

TEST(MqttTopic, OnlySlashesSeparateLevels) {
  for (const char* filter : {"d/+", "d/x.y", "d/x.y/#", "+/+", "#"})
    EXPECT_TRUE(topic_matches(filter, "d/x.y")) << filter;
  for (const char* filter : {"d/x/y", "d/*", "+", "d/+/+", "d/x.y/", "/#"})
    EXPECT_FALSE(topic_matches(filter, "d/x.y")) << filter;
  EXPECT_TRUE(topic_matches("+/+", "/"));
}

TEST(MqttTopic, ALeadingWildcardSkipsDollarTopics) {
  EXPECT_FALSE(topic_matches("#", "$a/b"));
  EXPECT_FALSE(topic_matches("+/b", "$a/b"));
  EXPECT_TRUE(topic_matches("$a/+", "$a/$b"));
}

TEST(MqttTopic, ALongKeyEndsAtACharacterBoundary) {
  EXPECT_EQ(translated_key(std::string(300, 'a')), std::string(255, 'a'));
  EXPECT_EQ(translated_key(std::string(254, 'a') + "\xc3\xa9"), std::string(254, 'a'));
}

TEST(MqttTopic, SparkplugKeepsTheDotOfItsVersion) {
  EXPECT_EQ(translated_key("spBv1.0/+/a.b", true), "spBv1___0.*.a.b");
  EXPECT_EQ(translated_key("spBv1.0/a"), "spBv1.0.a");
  EXPECT_EQ(translated_key("spBv1.x/a", true), "spBv1.x.a");
  EXPECT_EQ(translated_topic("spAv12___34.a___b", true), "spAv12.34/a___b");
  EXPECT_EQ(filter_of_binding_key("spBv1___0.*.#", true), "spBv1.0/+/#");
}

TEST(MqttTopic, EveryRoutingKeyBecomesAValidTopic) {
  EXPECT_EQ(translated_topic(""), "/");
  EXPECT_EQ(translated_topic("a.#.+.*.\xff"), "a/_/_/*/_");
}

}  // namespace
}  // namespace warren::mqtt
