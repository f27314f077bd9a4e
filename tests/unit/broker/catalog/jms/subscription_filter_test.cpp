#include "broker/catalog/jms/subscription_filter.h"

#include "broker/amqp_codec/properties.h"
#include "broker/selector/clause.h"
#include "tests/unit/broker/catalog/fixture.h"

namespace warren::catalog {
namespace {

class SubscriptionFiltering : public CatalogTest {
 protected:
  QueueId declare(DeclareQueue command, Argument argument) {
    command.arguments = {std::move(argument)};
    return ok(command).queue;
  }
  bool takes(QueueId id, const char* colour, const MessageSource& source = {}) const {
    amqp::BasicProperties properties;
    properties.headers.emplace().add("colour", colour);
    const std::string raw = amqp::encode_properties(properties);
    std::vector<QueueId> queues{id};
    const bool removed = apply_subscription_filters(*catalog_.snapshot(), {raw}, queues, source);
    EXPECT_EQ(removed, queues.empty());
    return !removed;
  }

  const Argument red_ = text("x-jms-selector", "colour = 'red'");
};

TEST_F(SubscriptionFiltering, ASelectorAppliesAlsoAfterASnapshot) {
  const QueueId id = declare(queue("jms.durable.app.red"), red_);
  EXPECT_FALSE(takes(id, "blue"));
  catalog_ = Catalog::restore(catalog_.snapshot_octets()).value();
  EXPECT_TRUE(takes(id, "red"));
  EXPECT_FALSE(takes(id, "blue"));
  ok(DeleteQueue{id});
  EXPECT_TRUE(catalog_.snapshot()->subscription_filters().empty());
}

TEST_F(SubscriptionFiltering, OtherQueuesAndInvalidSelectorsDropNothing) {
  EXPECT_TRUE(takes(declare(queue("orders"), red_), "blue"));
  EXPECT_TRUE(takes(declare(queue("jms.durable.app.bad"), text("x-jms-selector", "(")), "blue"));
}

TEST_F(SubscriptionFiltering, NoLocalExcludesTheClientIdOfADurableSubscription) {
  const QueueId id = declare(queue("jms.durable.app.all"), text(no_local_argument, "app"));
  EXPECT_FALSE(takes(id, "red", {NodeId(2), 9, "app"}));
  EXPECT_TRUE(takes(id, "red", {NodeId(2), 9, "other"}));
  EXPECT_TRUE(takes(id, "red"));
}

TEST_F(SubscriptionFiltering, NoLocalExcludesOnlyTheOwnerOfAnExclusiveQueue) {
  ok(RaiseLevel{Level(3)});
  const QueueId id = declare(exclusive("amq.dyn-1", start(1), 5), text(no_local_argument, "app"));
  EXPECT_FALSE(takes(id, "red", {NodeId(1), 5, "app"}));
  EXPECT_TRUE(takes(id, "red", {NodeId(1), 6, "app"}));
  EXPECT_TRUE(takes(id, "red", {NodeId(2), 5, "app"}));
}

TEST(FilterArgument, EveryFilterIsStoredAsText) {
  using Kind = selector::Clause::Kind;
  const std::vector<selector::Clause> one{{Kind::jms_selector, "a = 1"}};
  const std::vector<selector::Clause> two{{Kind::sql, "a = 1"}, {Kind::properties, "\xc1\x01"}};
  EXPECT_EQ(filter_argument(selector::encode_clauses(one)), text("x-jms-selector", "a = 1"));
  const Argument encoded = filter_argument(selector::encode_clauses(two));
  EXPECT_EQ(encoded.value.find_first_not_of("0123456789abcdef"), std::string::npos);
  EXPECT_EQ(filter_of_arguments({encoded}), selector::encode_clauses(two));
}

}  // namespace
}  // namespace warren::catalog
