#include "broker/protocols/amqp10/jms/subscription_definition.h"

#include <gtest/gtest.h>

#include <utility>

namespace warren::amqp10 {
namespace {

std::string queue_of(std::string_view client_id, std::string_view link, std::uint32_t durable,
                     Symbols capabilities = {}) {
  const Attach attach{
      .name = link, .source = Source{.durable = durable, .capabilities = std::move(capabilities)}};
  return subscription_queue_name(attach, client_id).value_or("refused");
}

TEST(SubscriptionQueueName, LinksOfASharedSubscriptionHaveOneQueue) {
  EXPECT_EQ(queue_of("app", "s|2", 2, {"shared"}), "jms.durable.app.s");
  EXPECT_EQ(queue_of("app", "s|global2", 2, {"shared", "global"}), "jms.durable..s");
  EXPECT_EQ(queue_of("app", "s|volatile1", 0, {"shared"}), "jms.shared.app.s");
  EXPECT_EQ(queue_of("app", "s|2", 2), "jms.durable.app.s|2");
}

TEST(SubscriptionQueueName, DifferentSubscriptionsNeverShareAName) {
  EXPECT_NE(queue_of("a.b", "c", 2), queue_of("a", "b.c", 2));
  EXPECT_NE(queue_of("a.b", "c", 2), queue_of("a%2Eb", "c", 2));
  EXPECT_EQ(queue_of("a", "b\n", 2), "jms.durable.a.b%0A");
  EXPECT_EQ(queue_of("", "s", 2), "refused");
  EXPECT_EQ(queue_of("app", std::string(240, 's'), 2), "refused");
}

TEST(SubscriptionQueueName, ALookupFindsADurableSubscription) {
  EXPECT_EQ(subscription_queue_name({.name = "s"}, "app").value(), "jms.durable.app.s");
  const Attach global{.name = "s|global", .desired_capabilities = {"shared", "global"}};
  EXPECT_EQ(subscription_queue_name(global, "app").value(), "jms.durable..s");
}

}  // namespace
}  // namespace warren::amqp10
