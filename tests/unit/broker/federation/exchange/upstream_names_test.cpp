#include "broker/federation/exchange/upstream_names.h"

#include <gtest/gtest.h>

#include "broker/amqp_codec/table.h"
#include "tests/unit/broker/federation/exchange/sites.h"

namespace warren::federation {

TEST(UpstreamNames, TheQueueNamesOnlyWhatDiffersDownstream) {
  const auto queue = [](const char* vhost, const char* exchange) {
    return UpstreamNames::of({"east", "/", "x"}, {"west", vhost, exchange})->queue();
  };
  EXPECT_EQ(queue("/", "x"), "federation: x -> west");
  EXPECT_EQ(queue("/", "y"), "federation: x -> west:y");
  EXPECT_EQ(queue("v", "x"), "federation: x -> west:v:x");
  EXPECT_EQ(east_to_west().exchange(Letter::b), "federation: source -> west:down:copy B");
}

TEST(UpstreamNames, ANameThatAmqpCannotCarryIsRefused) {
  const auto names = [](std::size_t bytes) {
    const std::string exchange(bytes, 'x');
    return UpstreamNames::of({"e", "/", exchange}, {"w", "/", exchange});
  };
  EXPECT_EQ(names(236)->exchange(Letter::a).size(), 255u);
  EXPECT_TRUE(names(237).error().contains("has 256 bytes, but AMQP allows 255"));
}

TEST(UpstreamNames, TheDeclarationsHaveTheArgumentsAndTypesOfRabbitMq) {
  const Upstream settings{
      .max_hops = 3, .expires_ms = 9, .message_ttl_ms = 7, .queue_type = "quorum"};
  EXPECT_EQ(east_to_west().queue_declaration(settings).arguments,
            (amqp::FieldTable{{"x-expires", std::int64_t{9}},
                              {"x-message-ttl", std::int64_t{7}},
                              {"x-internal-purpose", "federation"},
                              {"x-queue-type", "quorum"}}));
  const amqp::ExchangeDeclare declare = east_to_west().exchange_declaration(Letter::a, settings);
  EXPECT_TRUE(declare.durable && declare.internal && declare.auto_delete);
  EXPECT_EQ(declare.arguments, (amqp::FieldTable{{"x-max-hops", std::int64_t{3}},
                                                 {"x-downstream-name", "west"},
                                                 {"x-downstream-vhost", "down"},
                                                 {"x-internal-purpose", "federation"}}));
}

TEST(UpstreamNames, AMissingExchangeIsDeclaredLikeTheDownstreams) {
  const amqp::FieldTable arguments{{"alternate-exchange", "spare"}};
  const amqp::ExchangeDeclare declare = east_to_west().source_declaration(
      {.type = "topic",
       .durable = true,
       .arguments_octets = amqp::encode_table(arguments).substr(4)});
  EXPECT_EQ(declare.exchange, "source");
  EXPECT_EQ(declare.type, "topic");
  EXPECT_TRUE(declare.durable);
  EXPECT_EQ(declare.arguments, arguments);
}

}  // namespace warren::federation
