#include "broker/protocols/mqtt/subscriptions/subscription_table.h"

#include <gtest/gtest.h>

namespace warren::mqtt {
namespace {

Subscription subscription_to(std::string_view filter, SubscriptionOptions options,
                             std::uint32_t id = 0) {
  return make_subscription({filter, options}, id, {.client_id = "c"}).value();
}

TEST(SubscriptionTable, OverlappingSubscriptionsGiveTheHighestQosThatTheQueueAllows) {
  SubscriptionTable table;
  table.put(subscription_to("a", {.qos = 0}, 7));
  table.put(subscription_to("+", {.qos = 2, .no_local = true}, 8));
  EXPECT_EQ(table.match({.topic = "a"}).qos, 2);
  EXPECT_EQ(table.match({.topic = "a"}).ids.size(), 2u);
  for (const QueuedMessage& message : {QueuedMessage{.topic = "a", .is_in_qos0_queue = true},
                                       QueuedMessage{.topic = "a", .is_own = true}}) {
    EXPECT_TRUE(table.match(message).is_wanted);
    EXPECT_EQ(table.match(message).qos, 0);
  }
  EXPECT_FALSE(table.match({.topic = "b", .is_own = true, .is_redelivered = true}).is_wanted);
}

TEST(SubscriptionTable, QueuedMessagesSurviveAChangeOfTheSubscription) {
  SubscriptionTable table;
  table.put(subscription_to("a", {.qos = 1}));
  EXPECT_TRUE(table.match({.topic = "a", .is_in_qos0_queue = true}).is_wanted);
  table.put(subscription_to("a", {.qos = 0}));
  EXPECT_TRUE(table.match({.topic = "a"}).is_wanted);
  EXPECT_EQ(table.match({.topic = "a"}).qos, 0);
  table.erase("a");
  EXPECT_EQ(table.match({.topic = "a"}).qos, 1);
  EXPECT_EQ(table.match({.topic = "a", .is_redelivered = true}).qos, 1);
}

TEST(SubscriptionTable, ABindingFromRabbitMqIsMatchedAndReplacedByItsKey) {
  SubscriptionTable table;
  table.put(
      subscription_of({.destination = "mqtt-subscription-cqos1", .routing_key = "d.x.*"}, false));
  EXPECT_TRUE(table.match({.topic = "d/x.y", .routing_key = "d.x.y", .is_own = true}).is_wanted);
  EXPECT_NE(table.find_same(subscription_to("d.x/+", {})), nullptr);
}

TEST(SubscriptionTable, AMessageOfAnotherProtocolMatchesByKeyOnce) {
  SubscriptionTable table;
  for (const char* filter : {"a/b", "a.b", "a/+", "a/*", "a/c"})
    table.put(subscription_to(filter, {.qos = 1}, 1));
  EXPECT_EQ(table.match({.topic = "a/b", .routing_key = "a.b"}).ids.size(), 2u);
  const QueuedMessage derived{.topic = "a/b", .routing_key = "a.b", .has_exact_topic = false};
  EXPECT_EQ(table.match(derived).ids.size(), 4u);
  table.erase("a/+");
  EXPECT_EQ(table.match(derived).ids.size(), 3u);
}

}  // namespace
}  // namespace warren::mqtt
