#include <gmock/gmock.h>

#include "broker/config/effective.h"
#include "broker/config/load.h"

namespace warren::config {
namespace {

TEST(KafkaPlugin, EachListenerAdvertisesItsOwnAddress) {
  const Reading reading = read_settings(
      {.environment = {{"WARREN_KAFKA_ENABLED", "true"},
                       {"WARREN_KAFKA_ADVERTISED_HOST", "inside"},
                       {"WARREN_KAFKA_LISTENERS_TCP_DEFAULT", "9092"},
                       {"WARREN_KAFKA_LISTENERS_TCP_SECOND", "9093"},
                       {"WARREN_KAFKA_LISTENERS_TCP_EXTERNAL", "9094"},
                       {"WARREN_KAFKA_ADVERTISED_LISTENERS_TCP_EXTERNAL", "[::1]:30001"}}});
  EXPECT_EQ(reading.problems(), "");
  auto shown = effective_settings(reading.settings);
  EXPECT_EQ(shown["kafka.advertised_listeners.tcp.default"], "inside:9092");
  EXPECT_EQ(shown["kafka.advertised_listeners.tcp.second"], "inside:9093");
  EXPECT_EQ(shown["kafka.advertised_listeners.tcp.external"], "[::1]:30001");
}

TEST(KafkaPlugin, AListenersVhostIsAmongTheEffectiveSettings) {
  const Reading reading =
      read_settings({.files = {{"warren.conf", "kafka.listener_vhosts.default = shop"}}});
  EXPECT_EQ(effective_settings(reading.settings)["kafka.listener_vhosts.default"], "shop");
}

TEST(KafkaPlugin, RefusesAnAdvertisedAddressThatIsUselessOrHasNoListener) {
  const auto problems = [](const std::string& line) {
    return read_settings({.files = {{"warren.conf", "kafka.enabled = true\n" + line}}}).problems();
  };
  EXPECT_EQ(problems("kafka.advertised_listeners.tcp.default = host:1"), "");
  for (const std::string address : {"9092", "host", "host:0", "0.0.0.0:1", "PLAINTEXT://host:1"})
    EXPECT_THAT(problems("kafka.advertised_listeners.tcp.default = " + address),
                testing::HasSubstr("is not a host:port"));
  EXPECT_THAT(problems("kafka.advertised_listeners.ssl.default = host:1"),
              testing::HasSubstr("set kafka.listeners.ssl.default"));
}

}  // namespace
}  // namespace warren::config
