// Publishes that are to be ready later.
#include <vector>

#include "tests/unit/broker/protocols/amqp091/fixture.h"

namespace warren::amqp091 {
namespace {

class Delays : public FrontendTest {};

std::uint64_t with_rounding_margin(std::uint64_t delay_ms) {
  return delay_ms == 0 ? 0 : delay_ms + 1;
}

// What came with it, how much later it is ready, and what is delivered.
TEST_F(Delays, ADelayIsReadFromItsHeaderAndTurnedRound) {
  struct Case {
    amqp::FieldValue given;
    std::uint64_t delay_ms;
    amqp::FieldValue delivered;
  };
  const std::int64_t long_time = 5'000'000'000;
  const std::vector<Case> cases{
      {std::int32_t{1500}, 1500, std::int32_t{-1500}},
      {std::uint8_t{200}, 200, std::int32_t{-200}},
      {long_time, 5'000'000'000, -long_time},
      {"2500", 2500, std::int32_t{-2500}},
      {2.9, 2, std::int32_t{-2}},
      {std::int32_t{0}, 0, std::int32_t{0}},
      {std::int32_t{-7}, 0, std::int32_t{-7}},
      {"soon", 0, "soon"},
      {1e300, 0, 1e300},
      {true, 0, true},
  };
  Client client(port());
  client.open();
  client.declare(1, "q");
  for (const Case& one : cases) {
    amqp::BasicProperties properties;
    properties.headers = amqp::FieldTable{{"a", "b"}, {"x-delay", one.given}};
    client.publish(1, "", "q", "x", false, properties);
  }
  client.sync(1);
  door_.run([&] {
    ASSERT_EQ(door_.publishes.size(), cases.size());
    for (std::size_t i = 0; i < cases.size(); ++i) {
      const queue::Publish& publish = door_.publishes[i];
      EXPECT_EQ(publish.delay_ms, with_rounding_margin(cases[i].delay_ms)) << "case " << i;
      auto delivered = amqp::decode_properties(publish.content.properties);
      ASSERT_TRUE(delivered && delivered->headers);
      EXPECT_EQ(*delivered->headers->find("x-delay"), cases[i].delivered) << "case " << i;
      EXPECT_EQ(delivered->headers->as_string("a"), "b");
    }
  });
}

// The same of a level, beside x-delay too.
TEST_F(Delays, ADelayMayBeALevelOfItsExchange) {
  struct Case {
    std::string exchange;
    amqp::FieldTable given;
    std::uint64_t delay_ms;
    amqp::FieldTable delivered;
  };
  const std::vector<Case> cases{
      {"", {{"x-delay-level", std::int32_t{3}}}, 10'000, {{"x-delay-level", std::int32_t{-3}}}},
      {"", {{"x-delay-level", "10m"}}, 600'000, {{"x-delay-level", std::int32_t{-14}}}},
      {"",
       {{"x-delay-level", std::int64_t{99}}},
       7'200'000,
       {{"x-delay-level", std::int32_t{-18}}}},
      {"", {{"x-delay-level", std::int32_t{0}}}, 0, {{"x-delay-level", std::int32_t{0}}}},
      {"", {{"x-delay-level", std::int32_t{-14}}}, 0, {{"x-delay-level", std::int32_t{-14}}}},
      {"slow", {{"x-delay-level", "later"}}, 2000, {{"x-delay-level", std::int32_t{-2}}}},
      {"",
       {{"x-delay", std::int32_t{70}}, {"x-delay-level", "1s"}},
       70,
       {{"x-delay", std::int32_t{-70}}, {"x-delay-level", std::int32_t{-1}}}},
      {"",
       {{"x-delay", std::int32_t{-70}}, {"x-delay-level", "1s"}},
       1000,
       {{"x-delay", std::int32_t{-70}}, {"x-delay-level", std::int32_t{-1}}}},
  };
  door_.run([&] {
    const catalog::Arguments levels{{"delay-levels", "longstr", "soon=500ms later=2s"}};
    door_.apply(catalog::PutNewerPolicy{
        {"/", "p", false, "^slow$", catalog::PolicyScope::exchanges, 0, levels}});
  });
  Client client(port());
  client.open();
  client.declare(1, "q");
  client.send(1, amqp::ExchangeDeclare{0, "slow", "fanout", false, false, false, false, false, {}});
  client.expect<amqp::ExchangeDeclareOk>(1);
  client.send(1, amqp::QueueBind{0, "q", "slow", "", false, {}});
  client.expect<amqp::QueueBindOk>(1);
  for (const Case& one : cases) {
    amqp::BasicProperties properties;
    properties.headers = one.given;
    client.publish(1, one.exchange, "q", "x", false, properties);
  }
  client.sync(1);
  door_.run([&] {
    ASSERT_EQ(door_.publishes.size(), cases.size());
    for (std::size_t i = 0; i < cases.size(); ++i) {
      const queue::Publish& publish = door_.publishes[i];
      EXPECT_EQ(publish.delay_ms, with_rounding_margin(cases[i].delay_ms)) << "case " << i;
      auto delivered = amqp::decode_properties(publish.content.properties);
      ASSERT_TRUE(delivered && delivered->headers);
      EXPECT_EQ(*delivered->headers, cases[i].delivered) << "case " << i;
    }
  });
}

TEST_F(Delays, ALevelThatThereIsNotIsAnError) {
  Client client(port());
  client.open();
  const std::string there =
      "PRECONDITION_FAILED - invalid x-delay-level: use 1 to 18 or one of 1s 5s 10s 30s 1m 2m "
      "3m 4m 5m 6m 7m 8m 9m 10m 20m 30m 1h 2h; received ";
  for (const auto& [given, told] :
       {std::pair(amqp::FieldValue("soon"), "the value 'soon' of type 'longstr'"),
        std::pair(amqp::FieldValue(true), "the value 'true' of type 'bool'")}) {
    amqp::BasicProperties properties;
    properties.headers = amqp::FieldTable{{"x-delay-level", given}};
    client.publish(1, "", "q", "x", false, properties);
    client.expect_close(1, 406, there + told);
    client.open_channel(1);
  }
}

TEST_F(Delays, AMessageThatIsReturnedHasItsDelayAsItCame) {
  Client client(port());
  client.open();
  amqp::BasicProperties properties;
  properties.headers = amqp::FieldTable{{"x-delay", std::int32_t{1500}}};
  client.publish(1, "", "missing", "x", true, properties);
  client.expect<amqp::BasicReturn>(1);
  auto decoded = amqp::decode_properties(client.expect_content().properties);
  ASSERT_TRUE(decoded && decoded->headers);
  EXPECT_EQ(decoded->headers->as_integer("x-delay"), 1500);
}

}  // namespace
}  // namespace warren::amqp091
