#include "broker/config/sources/access_keys.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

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

TEST(AccessKeys, AnAbbreviatedOrMisplacedVariableIsRefusedWithTheRightOne) {
  for (const auto& [name, value, meant] : std::vector<std::array<std::string, 3>>{
           {"WARREN_MQTT_ALLOW_ANON", "false", "WARREN_MQTT_ALLOW_ANONYMOUS"},
           {"WARREN_DEFAULT_PWD", "secret", "WARREN_DEFAULT_PASS"},
           {"RABBITMQ_DEFAULT_PWD", "secret", "RABBITMQ_DEFAULT_PASS"},
           {"RABBITMQ_DEFUALT_PASSWORD", "secret", "RABBITMQ_DEFAULT_PASS"},
           {"WARREN_MANAGEMENT_IP", "127.0.0.1", "WARREN_MANAGEMENT_TCP_IP"},
           {"WARREN_PROMETHEUS_BIND", "127.0.0.1", "WARREN_PROMETHEUS_TCP_IP"},
           {"RABBITMQ_MANAGEMENT_TCP_IP", "127.0.0.1", "WARREN_MANAGEMENT_TCP_IP"},
           {"WARREN_MQTT_IP", "127.0.0.1", "WARREN_MQTT_LISTENERS_TCP_DEFAULT"},
           {"RABBITMQ_NODE_IP", "127.0.0.1", "RABBITMQ_NODE_IP_ADDRESS"},
           {"WARREN_NODE_IP_ADDRESS", "127.0.0.1", "RABBITMQ_NODE_IP_ADDRESS"},
           {"RABBITMQ_LOOPBACK_USERS", "guest", "WARREN_LOOPBACK_USERS"},
           {"warren_mqtt_allow_anonymous", "false", "WARREN_MQTT_ALLOW_ANONYMOUS"},
           {"WARREN.MQTT.ALLOW-ANONYMOUS", "false", "WARREN_MQTT_ALLOW_ANONYMOUS"},
           {"WARREN_CONFG", "/etc/strict.conf", "WARREN_CONFIG"},
           {"WARREN_CONFIG_FILE", "/etc/strict.conf", "WARREN_CONFIG"},
           {"RABBITMQ_CONFIG_FLIE", "/etc/strict.conf", "RABBITMQ_CONFIG_FILE"},
           {"WARREN_LOOPBACK_USER", "guest", "WARREN_LOOPBACK_USERS"}})
    EXPECT_THAT(read_settings({.environment = {{name, value}}}).problems(),
                testing::AllOf(testing::StartsWith("environment " + name + " is refused"),
                               testing::HasSubstr("The nearest variable is " + meant + ".")));
}

TEST(AccessKeys, ARefusedValueIsShownWithoutItsPassword) {
  const std::string line = "definitions.https.url = https://anna:s3cret@example.com/all.json";
  EXPECT_THAT(read_settings({.files = {{"rabbitmq.conf", line}}}).problems(),
              testing::AllOf(testing::HasSubstr("definitions.https.url"),
                             testing::Not(testing::HasSubstr("s3cret"))));
}

TEST(AccessKeys, TheAddressesOfPodsAndServicesAreNotRefused) {
  for (const char* name :
       {"RABBITMQ_CONF_FILE", "RABBITMQ_HOST", "RABBITMQ_IP", "RABBITMQ_MANAGEMENT_HOST",
        "RABBITMQ_MANAGEMENT_BIND_IP", "RABBITMQ_PORT_5672_TCP_ADDR", "MY_POD_IP", "NODE_IP",
        "WARREN_POD_IP", "WARREN_CLUSTER_IP", "WARREN_KAFKA_ADDRESS",
        "WARREN_MANAGEMENT_SERVICE_HOST", "WARREN_PORT_5672_TCP_ADDR",
        "WARREN_MGMT_PORT_15672_TCP_ADDR"})
    EXPECT_EQ(read_settings({.environment = {{name, "10.0.0.1"}}}).problems(), "") << name;
}

TEST(AccessKeys, AVariableThatRestrictsNothingIsNotRefused) {
  const Sources sources{.environment = {{"RABBITMQ_LOOPBACK_USERS", "none"},
                                        {"RABBITMQ_NODE_IP", "0.0.0.0"},
                                        {"RABBITMQ_DEFAULT_PWD", "guest"}}};
  EXPECT_EQ(read_settings(sources).problems(), "");
}

TEST(AccessKeys, AMisspeltCredentialIsRefused) {
  const auto problems_of_credential = [](const std::string& name) {
    std::string directory = testing::TempDir() + "credentials.XXXXXX";
    EXPECT_NE(::mkdtemp(directory.data()), nullptr);
    std::ofstream(directory + "/" + name) << "a long enough secret";
    const Reading reading = read_settings({.environment = {{"CREDENTIALS_DIRECTORY", directory}}});
    std::filesystem::remove_all(directory);
    return reading.problems();
  };
  for (const std::string name : {"defualt_pass", "default_pwd", "default_password"})
    EXPECT_THAT(problems_of_credential(name),
                testing::AllOf(testing::StartsWith("credential " + name + " is refused"),
                               testing::HasSubstr("Rename it to default_pass")));
  for (const char* name : {"default_pass", "node.key", "backup_password"})
    EXPECT_EQ(problems_of_credential(name), "") << name;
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
        "{rabbitmq_mqtt, [{allow_anon, false}]}", "{rabbitmq_amqp1_0, [{default_usr, none}]}",
        "{rabbitmq_management, [{listner, [{ip, \"127.0.0.1\"}]}]}",
        "{rabbitmq_management, [{tcp_confg, [{ip, \"127.0.0.1\"}]}]}",
        "{rabbit, [{tcp_listen_options, [{ipp, {127,0,0,1}}]}]}",
        "{rabbitmq_mqtt, [{tcp_listen_options, [{ipp, {127,0,0,1}}]}]}",
        "{rabbit, [{defualt_pass, <<\"secret\">>}]}",
        "{rabbit_management, [{tcp_config, [{ip, \"127.0.0.1\"}]}]}"})
    EXPECT_THAT(problems_of_terms(terms), testing::HasSubstr(may_leave_access_open)) << terms;
}

TEST(AccessKeys, OtherKeysInAdvancedConfigAreIgnored) {
  EXPECT_EQ(problems_of_terms(
                "{rabbit, [{hartbeat, 1}, {track_auth_attempt_source, true}]}, "
                "{rabbitmq_management, [{listener, [{cowboy_opts, [{compress, true}]}]}]}, "
                "{rabbit, [{default_users, [{<<\"ann\">>, [{tags, []}]}]}]}, "
                "{rabbit, [{tcp_listen_options, [binary, {packet, raw}, {linger, {true, 0}}]}]}, "
                "{kernel, [{inet_default_listen_options, [{nodelay, true}]}]}, "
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

TEST(AccessKeys, AMisspellingAmongIgnoredKeysIsRefused) {
  for (const char* line :
       {"amqp1_0.default_usr = none", "tcp_listen_options.ipp = 127.0.0.1",
        "mqtt.tcp_listen_options.ipp = 127.0.0.1", "stream.tcp_listen_options.address = 127.0.0.1"})
    EXPECT_NE(problems_of_line(line), "") << line;
  EXPECT_EQ(problems_of_line("amqp1_0.default_vhost = /\nmqtt.tcp_listen_options.linger.on = true"),
            "");
}

TEST(AccessKeys, ASocketOptionForAllAddressesIsAccepted) {
  EXPECT_EQ(problems_of_line("tcp_listen_options.ip = 0.0.0.0\nmqtt.tcp_listen_options.ip = ::"),
            "");
  EXPECT_EQ(problems_of_terms("{rabbit, [{tcp_listen_options, [{ip, {0,0,0,0,0,0,0,0}}]}]}"), "");
}

TEST(AccessKeys, ARefusalSaysToRemoveTheReplacedKey) {
  for (const char* line : {"amqp1_0.default_user = none\nanonymous_login_user = none",
                           "mqtt.tcp_listen_options.ip = 127.0.0.1"})
    EXPECT_THAT(problems_of_line(line), testing::HasSubstr("and then remove this setting"));
}

}  // namespace
}  // namespace warren::config
