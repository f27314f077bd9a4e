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

TEST(BrokerInventory, WarnsOfDisabledProtocolsAndOfRetainedMessages) {
  const auto warnings = [](const char* source, const char* destination) {
    return protocol_warnings(broker_with_listener(source), broker_with_listener(destination));
  };
  EXPECT_THAT(warnings("stomp", "amqp"),
              testing::ElementsAre(testing::HasSubstr("enable rabbitmq_stomp")));
  EXPECT_THAT(warnings("mqtt", "mqtt/ssl"), testing::ElementsAre(testing::HasSubstr("retained")));
  EXPECT_THAT(warnings("amqp", "mqtt"), testing::IsEmpty());
}

}  // namespace
}  // namespace warren::migration
