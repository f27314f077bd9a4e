#include "broker/migration/broker_inventory.h"

#include <gmock/gmock.h>

namespace warren::migration {
namespace {

BrokerInventory broker_with_listener(const char* protocol) {
  json::array listeners;
  listeners.push_back(json::object{{"node", "a"}, {"protocol", protocol}, {"port", 1}});
  BrokerInventory broker;
  broker.overview = json::object{{"node", "a"}, {"listeners", listeners}};
  return broker;
}

TEST(BrokerInventory, WarnsOfDisabledProtocols) {
  const auto warnings = [](const char* source, const char* destination) {
    return protocol_warnings(broker_with_listener(source), broker_with_listener(destination));
  };
  EXPECT_THAT(warnings("stomp", "amqp"),
              testing::ElementsAre(testing::HasSubstr("enable rabbitmq_stomp")));
  EXPECT_THAT(warnings("mqtt", "mqtt/ssl"), testing::IsEmpty());
  EXPECT_THAT(warnings("amqp", "mqtt"), testing::IsEmpty());
}

TEST(BrokerInventory, WarnsOfExchangesWhoseStateStaysBehind) {
  const json::value definitions = parsed(R"({"exchanges": [{"name": "a", "type": "topic"},
      {"name": "b", "type": "x-recent-history"}, {"name": "c", "type": "x-consistent-hash"}]})");
  EXPECT_THAT(exchange_warnings(definitions),
              testing::ElementsAre(testing::HasSubstr("'b' starts with an empty history"),
                                   testing::HasSubstr("'c' may route a key to another queue")));
}

}  // namespace
}  // namespace warren::migration
