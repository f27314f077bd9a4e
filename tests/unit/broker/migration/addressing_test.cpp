#include "broker/migration/addressing.h"

#include <gtest/gtest.h>

namespace warren::migration {
namespace {

amqp::FieldTable died(std::uint64_t seconds, std::int64_t count) {
  const amqp::FieldTable death{{"time", amqp::Timestamp{seconds}}, {"count", count}};
  return {{"x-death", amqp::FieldArray{{death}}}};
}

TEST(Addressing, TimeToLiveGoesByTheNewestTimeThatCanBeTheArrival) {
  amqp::BasicProperties properties;
  const auto left = [&] { return remaining_ms(properties, 60'000, 1'000'999); };
  EXPECT_EQ(left(), 60'000u);
  properties.timestamp = amqp::Timestamp{900};
  EXPECT_EQ(left(), 60'000u);
  properties.timestamp = amqp::Timestamp{UINT64_MAX};
  EXPECT_EQ(left(), 60'000u);
  properties.timestamp = amqp::Timestamp{950};
  EXPECT_EQ(left(), 10'000u);
  properties.headers = died(990, 1);
  EXPECT_EQ(left(), 50'000u);
  properties.headers = died(990, 2);
  EXPECT_EQ(left(), 60'000u);
  properties.headers = amqp::FieldTable{{"timestamp_in_ms", std::int64_t{1'000'998}}};
  EXPECT_EQ(left(), 59'999u);
}

TEST(Addressing, AMessageWithoutAnOffsetHasTheExpectedOne) {
  EXPECT_EQ(offset_of({1, false, "", "", amqp::encode_properties({})}, 7), 7u);
}

TEST(Addressing, AnExchangeWithOtherBindingsIsNotUsed) {
  Message message{1, true, "busy", "key", amqp::encode_properties({})};
  ASSERT_TRUE(address_message(message, {.name = "q"}, {.exchanges = {"free"}}, 0));
  EXPECT_EQ(message.exchange + " " + message.routing_key, "warren-move key");
  const auto headers = amqp::decode_properties(message.properties)->headers;
  EXPECT_EQ(headers->as_string("x-original-exchange"), "busy");
  EXPECT_EQ(headers->as_bool("x-redelivered"), true);
}

TEST(Addressing, AMessageThatCouldExpireWaitsForTheBindings) {
  Message message{1, false, "", "q", amqp::encode_properties({.expiration = "5"})};
  EXPECT_FALSE(address_message(message, {.name = "q", .dead_letters = true}, {.unbound = true}, 0));
  EXPECT_TRUE(address_message(message, {.name = "q", .dead_letters = true}, {}, 0));
}

}  // namespace
}  // namespace warren::migration
