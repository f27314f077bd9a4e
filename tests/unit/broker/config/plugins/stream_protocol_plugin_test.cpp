#include <gmock/gmock.h>

#include "broker/config/effective.h"
#include "broker/config/load.h"
#include "broker/config/plugins/plugin_listeners.h"

namespace warren::config {
namespace {

TEST(StreamPlugin, ItsNameOrItsKeyEnablesItAndTheKeyWins) {
  for (const char* name : {"rabbitmq_stream", "rabbitmq_stream_management"}) {
    Sources listed{.environment = {{"RABBITMQ_ENABLED_PLUGINS", name}}};
    EXPECT_TRUE(read_settings(listed).settings.plugins[stream_protocol_plugin].enabled);
    listed.files = {{"warren.conf", "stream.enabled = false"}};
    EXPECT_FALSE(read_settings(listed).settings.plugins[stream_protocol_plugin].enabled);
  }
  const Reading switched = read_settings({.environment = {{"WARREN_STREAM_ENABLED", "true"}}});
  EXPECT_TRUE(switched.settings.plugins[stream_protocol_plugin].enabled);
  EXPECT_EQ(effective_settings(switched.settings)["stream.listeners.tcp.default"], "0.0.0.0:5552");
}

TEST(StreamPlugin, AValueThatAReleaseIgnoredStopsTheNodeOnlyIfItIsEnabled) {
  const std::string line = "stream.heartbeat = soon";
  const Reading tolerated = read_settings({.files = {{"rabbitmq.conf", line}}});
  EXPECT_EQ(tolerated.problems(), "");
  EXPECT_NE(plugin_problem(tolerated.settings, stream_protocol_plugin), "");
  const Reading enabled =
      read_settings({.files = {{"rabbitmq.conf", line + "\nstream.enabled = true"}}});
  EXPECT_THAT(enabled.problems(), testing::HasSubstr("stream.heartbeat"));
}

TEST(StreamPlugin, TakesTheErlangArgumentsOfRabbitMqsExamples) {
  const Reading reading = read_settings(
      {.environment = {{"RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS",
                        "-rabbitmq_stream advertised_host localhost advertised_port 5553"}}});
  EXPECT_EQ(reading.problems(), "");
  EXPECT_EQ(advertised_address(reading.settings, stream_protocol_plugin, Transport::tcp)->text(),
            "localhost:5553");
}

}  // namespace
}  // namespace warren::config
