#include "broker/config/sources/unknown_key.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "broker/config/load.h"

namespace warren::config {
namespace {

std::vector<std::string> nearest_keys_in(const Sources& sources) {
  std::vector<std::string> nearest;
  const Reading reading = read_settings(sources);
  EXPECT_EQ(reading.problems(), "");
  nearest.reserve(reading.settings.unknown_keys.size());
  for (const UnknownKey& key : reading.settings.unknown_keys)
    nearest.push_back(key.nearest);
  return nearest;
}

TEST(UnknownKey, AMisspellingInAFileOrAFlagIsRefusedWithItsNearestKey) {
  for (const auto& [written, meant] : std::vector<std::pair<std::string, std::string>>{
           {"mqtt.allow_anonymus", "mqtt.allow_anonymous"},
           {"mqtt.allow_anonymous_login", "mqtt.allow_anonymous"},
           {"kafka.allow_anonymus", "kafka.allow_anonymous"},
           {"stomp.listener.tcp.inner", "stomp.listeners.tcp.inner"},
           {"stream.listener.tcp.inner", "stream.listeners.tcp.inner"},
           {"web_mqtt.tcp.prot", "web_mqtt.tcp.port"},
           {"management.cors.allow_origin.1", "management.cors.allow_origins.1"},
           {"log.syslog.transprot", "log.syslog.transport"}})
    for (const Sources& sources : {Sources{.files = {{"warren.conf", written + " = 1"}}},
                                   Sources{.files = {{"rabbitmq.conf", written + " = 1"}}},
                                   Sources{.flags = {{written, "1"}}}})
      EXPECT_THAT(read_settings(sources).problems(),
                  testing::HasSubstr("The nearest key is " + meant));
}

TEST(UnknownKey, AHarmlessMisspellingOfAVariableIsKeptWithItsNearestVariable) {
  EXPECT_THAT(
      nearest_keys_in({.environment = {{"WARREN_HEARTBEET", "30"}, {"WARREN_DEPLOYED_BY", "ann"}}}),
      testing::ElementsAre("WARREN_HEARTBEAT"));
}

TEST(UnknownKey, KeysOfRabbitMqThatWarrenIgnoresAreNotMisspellings) {
  EXPECT_THAT(nearest_keys_in({.files = {{"warren.conf",
                                          "mqtt.num_acceptors.tcp = 10\n"
                                          "stomp.tcp_listen_options.sndbuf = 1\n"
                                          "stream.replication.port_range.min = 6000\n"
                                          "management.ssl.dh = 1\n"
                                          "log.file.rotation.count = 5"}}}),
              testing::IsEmpty());
}

TEST(UnknownKey, ARefusedMisspellingNamesItsNearestKey) {
  EXPECT_THAT(read_settings({.files = {{"warren.conf", "hartbeat = 1"}}}).problems(),
              testing::HasSubstr("did you mean 'heartbeat'?"));
}

}  // namespace
}  // namespace warren::config
