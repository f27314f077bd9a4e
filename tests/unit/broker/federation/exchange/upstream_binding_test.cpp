#include "broker/federation/exchange/upstream_binding.h"

#include <gtest/gtest.h>

#include "broker/amqp_codec/table.h"
#include "tests/unit/broker/federation/exchange/sites.h"

namespace warren::federation {

namespace {

UpstreamBinding binding_with(const amqp::FieldTable& arguments) {
  return UpstreamBinding::of("key", amqp::encode_table(arguments).substr(4));
}

amqp::FieldTable earlier_link(const char* cluster, const char* vhost, std::int64_t hops) {
  return {{"cluster-name", cluster}, {"vhost", vhost}, {"hops", hops}};
}

// Returns 0 if the binding stops.
std::int64_t hops_after(std::vector<amqp::FieldValue> links, std::uint32_t max_hops) {
  const std::size_t count = links.size();
  const auto sent = binding_with({{"x-bound-from", amqp::FieldArray{std::move(links)}}})
                        .arguments_for(east_to_west(), Letter::a, max_hops);
  if (!sent) return 0;
  const auto& all = sent->find("x-bound-from")->get_if<amqp::FieldArray>()->values;
  EXPECT_EQ(all.size(), count + 1);
  return all.front().get_if<amqp::FieldTable>()->as_integer("hops").value();
}

}  // namespace

TEST(UpstreamBinding, TheLinkAddsItselfToTheArguments) {
  const amqp::FieldTable link{{"cluster-name", "west"},
                              {"vhost", "down"},
                              {"exchange", "down:copy B"},
                              {"hops", std::int16_t{2}}};
  EXPECT_EQ(binding_with({{"colour", "red"}}).arguments_for(east_to_west(), Letter::b, 2),
            (amqp::FieldTable{{"colour", "red"}, {"x-bound-from", amqp::FieldArray{{link}}}}));
}

TEST(UpstreamBinding, HopsCountDownFromTheLowestLimit) {
  EXPECT_EQ(hops_after({earlier_link("north", "/", 3)}, 5), 2);
  EXPECT_EQ(hops_after({earlier_link("north", "/", 9)}, 4), 4);
  EXPECT_EQ(hops_after({earlier_link("north", "/", 1)}, 5), 0);
  EXPECT_EQ(hops_after({earlier_link("north", "/", INT64_MIN)}, 5), 0);
}

TEST(UpstreamBinding, ABindingDoesNotReturnToAVhostThatItCameFrom) {
  EXPECT_EQ(hops_after({earlier_link("north", "/", 5), earlier_link("east", "up", 6)}, 9), 0);
  EXPECT_EQ(hops_after({earlier_link("east", "other", 5), "text"}, 9), 4);
}

TEST(UpstreamBinding, AnIdTellsApartClustersOfTheSameName) {
  const auto link = [](const char* from, const char* to) {
    return UpstreamNames::of({"site", "/", "x", from}, {"site", "/", "x", to}).value();
  };
  const UpstreamBinding at_b = binding_with(
      binding_with({}).arguments_for(link("b", "c"), Letter::a, 9).value_or(amqp::FieldTable()));
  EXPECT_TRUE(at_b.arguments_for(link("a", "b"), Letter::a, 9));
  EXPECT_FALSE(at_b.arguments_for(link("c", "b"), Letter::a, 9));
}

TEST(UpstreamBinding, AMalformedBoundFromIsIgnored) {
  for (const amqp::FieldValue& value :
       std::vector<amqp::FieldValue>{"text", amqp::FieldArray{}, amqp::FieldArray{{1}},
                                     amqp::FieldArray{{amqp::FieldTable{{"hops", "2"}}}}})
    EXPECT_EQ(binding_with({{"x-bound-from", value}}), binding_with({}));
}

TEST(UpstreamBinding, BindingsThatRouteAlikeAreOne) {
  EXPECT_EQ(binding_with({{"a", 1}, {"b", 2}}), binding_with({{"b", 2}, {"a", 1}}));
  EXPECT_NE(binding_with({{"a", 1}}), binding_with({{"a", 2}}));
  EXPECT_EQ(
      binding_with({{"x-mqtt-filter", "a.b"}, {"x-mqtt-member", "m"}, {"x-binding-key", "k"}}),
      binding_with({{"x-mqtt-filter", "a.b"}}));
  EXPECT_EQ(binding_with({{"x-match", "all-with-x"}}), binding_with({{"x-match", "all"}}));
}

}  // namespace warren::federation
