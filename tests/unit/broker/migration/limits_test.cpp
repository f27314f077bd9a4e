#include "broker/migration/limits.h"

#include <gtest/gtest.h>

namespace warren::migration {
namespace {

// A null policy is one that is not listed yet.
json::value queue(const json::value& policy, json::object arguments = {}) {
  return json::object{{"name", "q"},
                      {"durable", true},
                      {"arguments", std::move(arguments)},
                      {"effective_policy_definition", policy}};
}

json::object policy(std::string_view name, std::string_view pattern, json::object definition) {
  return {{"vhost", "/"}, {"name", name}, {"pattern", pattern}, {"definition", definition}};
}

const json::value none = json::object(), unlisted = nullptr;
const json::object short_one{{"max-length", 5}};

json::array only(json::object one) {
  return json::array(1, std::move(one));
}

TEST(Limits, AListedPolicyCountsAsAnArgumentDoes) {
  const Limits limits({}, {});
  EXPECT_EQ(limits.stricter_by(queue(short_one), queue(none)), "max-length");
  EXPECT_EQ(limits.stricter_by(queue(short_one), queue(none, {{"x-max-length", 5}})), "");
}

TEST(Limits, ASharedPolicyIsNotStricterWhileTheSourceDoesNotListIt) {
  const json::array both = only(policy("p", "q", short_one));
  EXPECT_EQ(Limits(both, both).stricter_by(queue(short_one), queue(unlisted)), "");
}

TEST(Limits, APolicyOfTheDestinationAloneCountsWhileEitherEndListsNone) {
  const Limits limits(only(policy("p", "^q$", short_one)), only(policy("p", "^q$", {})));
  EXPECT_EQ(limits.stricter_by(queue(short_one), queue(unlisted)), "max-length");
  EXPECT_EQ(limits.stricter_by(queue(unlisted), queue(none)), "max-length");
  EXPECT_EQ(limits.stricter_by(queue(none), queue(none)), "") << "another policy holds";
}

TEST(Limits, TheFillingPolicyHidesNoOther) {
  for (const auto& [pattern, fault] : {std::pair("q", "max-length"), std::pair("other", "")}) {
    const Limits limits({policy(filling_policy, ".*", {}), policy("cap", pattern, short_one)}, {});
    EXPECT_EQ(limits.stricter_by(queue(none), queue(none)), fault);
  }
}

TEST(Limits, AQueueThatDropsIsStricterThanOneThatRejects) {
  const json::value rejecting = queue(short_one, {{"x-overflow", "reject-publish"}});
  EXPECT_EQ(Limits({}, {}).stricter_by(queue(short_one), rejecting), "overflow");
  EXPECT_EQ(Limits({}, {}).stricter_by(rejecting, queue(short_one)), "");
  EXPECT_EQ(Limits({}, {}).stricter_by(queue(none), rejecting), "");
}

TEST(Limits, APolicyMakesAQuorumQueueDropWhateverItsArgument) {
  const json::object drops{{"overflow", "drop-head"}};
  const Limits filling({policy(filling_policy, ".*", {}), policy("p", "q", drops)}, {});
  for (const auto& [type, fault] : {std::pair("quorum", "overflow"), std::pair("classic", "")}) {
    const json::object arguments{
        {"x-queue-type", type}, {"x-max-length", 5}, {"x-overflow", "reject-publish"}};
    EXPECT_EQ(Limits({}, {}).stricter_by(queue(drops, arguments), queue(none, arguments)), fault);
    EXPECT_EQ(filling.stricter_by(queue(none, arguments), queue(none, arguments)), fault);
  }
}

TEST(Limits, RabbitMQsQuorumQueueDropsWhereItIsToRejectAndDeadLetter) {
  for (const auto& [type, fault] : {std::pair("quorum", "overflow"), std::pair("classic", "")}) {
    const json::value both =
        queue(short_one, {{"x-queue-type", type}, {"x-overflow", "reject-publish-dlx"}});
    EXPECT_EQ(Limits({}, {}, Broker::rabbitmq).stricter_by(both, both), fault);
    EXPECT_EQ(Limits({}, {}, Broker::warren).stricter_by(both, both), "");
  }
}

TEST(Limits, AnArgumentThatMakesAQueueDropCountsBeforeItsPolicyIsListed) {
  const json::object arguments{
      {"x-queue-type", "quorum"}, {"x-max-length", 5}, {"x-overflow", "reject-publish-dlx"}};
  EXPECT_EQ(Limits({}, {}, Broker::rabbitmq)
                .stricter_by(queue(unlisted, arguments), queue(none, arguments)),
            "overflow");
}

bool dead_letters_refused(const Limits& limits, const json::value& row) {
  return limits.capacity_of(row).value_or(Capacity()).dead_letters_refused;
}

TEST(Limits, TheSameRetentionShortensOnlyAStreamOfRabbitmq) {
  const json::value stream = queue(none, {{"x-queue-type", "stream"}, {"x-max-age", "1h"}});
  EXPECT_TRUE(Limits({}, {}).may_shorten(stream, stream, Broker::rabbitmq));
  EXPECT_FALSE(Limits({}, {}).may_shorten(stream, stream, Broker::warren));
  EXPECT_TRUE(Limits(only(policy("p", "q", {{"max-age", "1m"}})), {})
                  .may_shorten(stream, stream, Broker::warren));
}

TEST(Limits, OnlyAQueueThatCanBeFullDeadLettersWhatItRefuses) {
  const Limits limits({}, {});
  const json::object dead_lettering{{"x-queue-type", "quorum"},
                                    {"x-dead-letter-exchange", ""},
                                    {"x-overflow", "reject-publish-dlx"}};
  EXPECT_TRUE(dead_letters_refused(limits, queue(short_one, dead_lettering)));
  EXPECT_FALSE(dead_letters_refused(limits, queue(none, dead_lettering)));
  EXPECT_FALSE(dead_letters_refused(
      limits, queue({{"max-length", 5}, {"overflow", "reject-publish"}}, dead_lettering)));
  EXPECT_FALSE(Limits(only(policy(filling_policy, ".*", {})), {})
                   .capacity_of(queue(short_one, dead_lettering)));
  EXPECT_TRUE(Limits(only(policy(filling_policy, "^other$", {})), {})
                  .capacity_of(queue(short_one, dead_lettering)));
  json::object ruled{{"max-length", 5}, {"overflow", "reject-publish-dlx"}};
  EXPECT_FALSE(dead_letters_refused(limits, queue(ruled)));
  ruled["dead-letter-exchange"] = "dead";
  EXPECT_TRUE(dead_letters_refused(limits, queue(ruled)));
}

TEST(Limits, APolicyForAnotherTypeHoldsNothingBack) {
  json::object of_streams = policy("p", ".*", short_one);
  of_streams["apply-to"] = "streams";
  EXPECT_EQ(Limits(only(of_streams), {}).stricter_by(queue(unlisted), queue(none)), "");
}

}  // namespace
}  // namespace warren::migration
