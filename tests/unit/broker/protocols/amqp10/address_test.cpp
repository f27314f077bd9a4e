#include "broker/protocols/amqp10/address.h"

#include <gtest/gtest.h>

namespace warren::amqp10 {
namespace {

TEST(Amqp10Address, Version2IsPercentEncoded) {
  EXPECT_EQ(parse_target_address("/queues/a%2Fb%20c"),
            (Address{Address::Kind::queue, "", "a/b c"}));
  EXPECT_EQ(parse_target_address("/exchanges/x%2F/%23"),
            (Address{Address::Kind::exchange, "x/", "#"}));
  EXPECT_EQ(parse_target_address("/exchanges/x"), (Address{Address::Kind::exchange, "x", ""}));
  EXPECT_EQ(parse_source_address(address_of_queue("ä/%")).value().key, "ä/%");
}

TEST(Amqp10Address, Version1EscapesOnlySlashes) {
  EXPECT_EQ(parse_target_address("a%2Fb%20"),
            (Address{Address::Kind::declared_queue, "", "a/b%20"}));
  EXPECT_EQ(parse_target_address("/queue/q"), parse_target_address("q"));
  EXPECT_EQ(parse_target_address("/amq/queue/q"), parse_target_address("/queues/q"));
  EXPECT_EQ(parse_source_address("/topic/a.*"),
            (Address{Address::Kind::exchange, "amq.topic", "a.*"}));
  EXPECT_EQ(parse_target_address("/exchange/x"),
            (Address{Address::Kind::exchange_by_subject, "x", ""}));
}

TEST(Amqp10Address, MalformedOnesAreRefused) {
  for (const char* text :
       {"", "/", "/queues/", "/queues/%", "/queues/%ff", "/queues/a%0A", "/exchanges/",
        "/exchanges//k", "/exchanges/amq.default/k", "/exchanges/x/k/l", "/queue/a/b", "/other/q"})
    EXPECT_FALSE(parse_target_address(text)) << text;
  EXPECT_TRUE(parse_target_address("/exchanges/x/" + std::string(255, 'k')));
  EXPECT_FALSE(parse_target_address("/exchanges/x/" + std::string(256, 'k')));
}

TEST(Amqp10Address, JmsNamesMayContainSlashes) {
  for (const char* name : {"orders/eu", "/jms/orders"}) {
    EXPECT_FALSE(parse_target_address(name));
    EXPECT_EQ(parse_target_address(name, JmsType::queue),
              (Address{Address::Kind::declared_queue, "", name}));
    EXPECT_EQ(parse_source_address(name, JmsType::topic),
              (Address{Address::Kind::exchange, "amq.topic", name}));
  }
  EXPECT_EQ(parse_source_address("/topic/a/b", JmsType::topic),
            parse_source_address("a/b", JmsType::topic));
}

TEST(Amqp10Address, PrefixesKeepTheirMeaningInJms) {
  for (const JmsType type : {JmsType::queue, JmsType::topic})
    for (const char* text : {"/queue", "/queue/a%2Fb", "/queues/q", "/amq/queue/q", "/topic/k",
                             "/exchange/x/k", "/exchanges/x/k"})
      EXPECT_EQ(parse_target_address(text, type), parse_target_address(text)) << text;
  EXPECT_EQ(parse_target_address("a%2Fb", JmsType::queue).value().key, "a/b");
  EXPECT_EQ(parse_target_address("a%2Fb", JmsType::topic).value().key, "a%2Fb");
  EXPECT_FALSE(parse_source_address("/exchanges/x/k", JmsType::queue));
}

TEST(Amqp10Address, ATemporaryQueueIsNeverCreatedByItsName) {
  EXPECT_EQ(parse_target_address("q", JmsType::temporary_queue).value().kind, Address::Kind::queue);
}

TEST(Amqp10Address, SourcesAndMessagesHaveFewerForms) {
  EXPECT_FALSE(parse_source_address("/exchanges/x/k"));
  EXPECT_FALSE(parse_source_address("/queue"));
  EXPECT_FALSE(parse_message_address("q"));
}

}  // namespace
}  // namespace warren::amqp10
