#include "broker/config/sources/access_keys.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "broker/config/load.h"

namespace warren::config {
namespace {

std::string problems_of_terms(const std::string& terms) {
  return read_settings({.files = {{"advanced.config", "[" + terms + "]."}}}).problems();
}

std::string problems_of_line(const std::string& line) {
  return read_settings({.files = {{"warren.conf", line}}}).problems();
}

TEST(AccessKeys, AMisspeltVariableIsRefused) {
  for (const std::string name :
       {"WARREN_MQTT_ALLOW_ANONYMUS", "WARREN_ALLOW_ANONYMOUS", "WARREN_DEFAULT_PASSWORD",
        "WARREN_MANAGEMENT_TCP_IPP", "WARREN_SSL_VERIFY", "WAREN_LOOPBACK_USERS",
        "RABBITMQ_DEFAULT_PASSWORD", "RABBITMQ_DEFUALT_USER", "RABBIT_DEFAULT_PASS",
        "RABBITMQ_NODE_IP_ADRESS", "RABBITMQ_MQTT_ALLOW_ANONYMOUS"})
    EXPECT_THAT(read_settings({.environment = {{name, "value"}}}).problems(),
                testing::StartsWith("environment " + name + " is refused"));
}

TEST(AccessKeys, TheVariablesOfScriptsAndApplicationsAreNotRefused) {
  const Sources sources{.files = {{"warren.conf", "ssl_options.password = $(WARREN_TLS_PASSWORD)"}},
                        .environment = {{"WARREN_TLS_PASSWORD", "referred to"},
                                        {"WARREN_HOME", "/opt/warren"},
                                        {"WARREN_TEST_TLS", "1"},
                                        {"WARREN_TLS_SERVICE_HOST", "10.0.0.1"},
                                        {"RABBITMQ_DEFAULT_PASS", "for the broker"},
                                        {"RABBITMQ_DEFAULT_PASSWORD", "for the application"},
                                        {"RABBITMQ_DEFAULT_USERNAME", "guest"},
                                        {"RABBITMQ_USE_SSL", "false"},
                                        {"SSH_AUTH_SOCK", "/run/agent"}}};
  EXPECT_EQ(read_settings(sources).problems(), "");
}

TEST(AccessKeys, AToolIgnoresItsCallersVariables) {
  const Sources sources{.environment = {{"WARREN_SSL_VERIFY", "1"}}, .is_for_tool = true};
  EXPECT_EQ(read_settings(sources).problems(), "");
}

TEST(AccessKeys, AMisspeltKeyOrApplicationInAdvancedConfigIsRefused) {
  for (const char* terms :
       {"{rabbitmq_mqtt, [{allow_anonymus, false}]}", "{rabbit_mqtt, [{allow_anonymous, false}]}",
        "{rabbit, [{loopback_user, [<<\"admin\">>]}]}",
        "{rabbit, [{tcp_listener, [{\"127.0.0.1\", 5672}]}]}",
        "{rabbit, [{defualt_pass, <<\"secret\">>}]}",
        "{rabbit_management, [{tcp_config, [{ip, \"127.0.0.1\"}]}]}"})
    EXPECT_THAT(problems_of_terms(terms), testing::HasSubstr(may_leave_access_open)) << terms;
}

TEST(AccessKeys, OtherKeysInAdvancedConfigAreIgnored) {
  EXPECT_EQ(
      problems_of_terms("{rabbit, [{hartbeat, 1}, {track_auth_attempt_source, true}]}, "
                        "{rabbitmq_management, [{listener, [{cowboy_opts, [{compress, true}]}]}]}, "
                        "{rabbit, [{default_users, [{<<\"ann\">>, [{tags, []}]}]}]}, "
                        "{rabbitmq_mqtt, [{colour, red}]}, {own_plugin, [{limit, 1}]}"),
      "");
}

TEST(AccessKeys, ARestrictionThatWouldHaveNoEffectIsRefused) {
  for (const char* line :
       {"amqp1_0.default_user = none", "tcp_listen_options.ip = 127.0.0.1",
        "web_mqtt.allow_origins = https://shop.example", "default_user_tags.adminstrator = false",
        "kafka.enabled = true\nkafka.listener_vhosts.defualt = shop"})
    EXPECT_NE(problems_of_line(line), "") << line;
  EXPECT_EQ(problems_of_line("amqp1_0.default_user = guest\nweb_mqtt.allow_origins = none"), "");
}

}  // namespace
}  // namespace warren::config
