#include "broker/routing/topic_table.h"

#include <gtest/gtest.h>

namespace warren::routing {
namespace {

class TopicTableTest : public ::testing::Test {
 protected:
  void subscribe(std::string_view key, const std::string& filter) {
    argument_ = {mqtt_filter_argument, "longstr", filter};
    table_.add(key, {&argument_, 1}, target_);
  }
  bool routes(std::string_view key, std::string_view topic = {}) const {
    std::vector<QueueId> queues;
    Matched matched{queues, {}};
    table_.match({.routing_key = key, .mqtt_topic = topic}, matched);
    return !queues.empty();
  }

  const Target target_{QueueId(1), {}};
  HeaderField argument_;
  TopicTable table_;
};

TEST_F(TopicTableTest, MqttMessagesMatchSubscriptionsByLevel) {
  subscribe("*.*", "+/+");
  EXPECT_TRUE(routes("d.x.y", "d/x.y"));
  EXPECT_FALSE(routes("d.x", "d.x"));
  EXPECT_FALSE(routes("$d.x", "$d/x"));
  subscribe("$d.#", "$d/#");
  EXPECT_TRUE(routes("$d", "$d"));
}

TEST_F(TopicTableTest, OtherMessagesMatchSubscriptionsByKey) {
  subscribe("a.b.*", "a.b/*");
  EXPECT_TRUE(routes("a.b.c"));
  EXPECT_FALSE(routes("a.b.c", "a.b/c"));
  table_.remove("a.b.*", {&argument_, 1}, target_);
  EXPECT_FALSE(routes("a.b.c"));
  EXPECT_FALSE(routes("a.b.*", "a.b/*"));
}

TEST_F(TopicTableTest, MqttMessagesMatchOtherBindingsByKey) {
  table_.add("d.*", {}, target_);
  EXPECT_TRUE(routes("d.x", "d.x"));
  EXPECT_FALSE(routes("d.x.y", "d/x.y"));
}

TEST_F(TopicTableTest, AFilterOrTopicThatDiffersFromItsKeyIsIgnored) {
  subscribe("allowed", "#");
  EXPECT_FALSE(routes("secret", "secret"));
  EXPECT_TRUE(routes("allowed", "allowed"));
  subscribe("secret", "secret");
  EXPECT_FALSE(routes("sec", "secret"));
}

TEST_F(TopicTableTest, LongTopicsDifferBeyondTheirKeys) {
  const std::string key(255, 'a');
  subscribe(key, key + "/b");
  EXPECT_TRUE(routes(key, key + "/b"));
  EXPECT_FALSE(routes(key, key + "/c"));
  EXPECT_FALSE(routes(key));
}

}  // namespace
}  // namespace warren::routing
