#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/config/load.h"

namespace warren::config {
namespace {

using BitnamiVariables = std::vector<std::pair<std::string, std::string>>;

// The names omit RABBITMQ_.
Reading read_in_image(const BitnamiVariables& variables, const std::string& conf = "",
                      const char* marker = "IGNORED") {
  Sources sources{.files = {{"warren.conf", "loopback_users.guest = false\n" + conf}},
                  .environment = {{in_image_variable, "true"}, {marker, "true"}}};
  for (const auto& [name, value] : variables)
    sources.environment.emplace_back("RABBITMQ_" + name, value);
  return read_settings(sources);
}

std::string first_login(const Reading& reading) {
  EXPECT_EQ(reading.problems(), "");
  return reading.settings.default_user + ":" + reading.settings.default_pass;
}

TEST(Bitnami, ItsVariablesNameTheFirstUser) {
  EXPECT_EQ(first_login(read_in_image({})), "guest:guest");
  EXPECT_EQ(first_login(read_in_image({{"USERNAME", "a"}, {"PASSWORD", "b"}})), "a:b");
  EXPECT_EQ(first_login(read_in_image({{"USERNAME", "a"}})), "a:bitnami");
  EXPECT_EQ(first_login(read_in_image({{"PASSWORD", "b"}})), "user:b");
  EXPECT_EQ(first_login(read_in_image({{"SECURE_PASSWORD", "yes"}})), "user:bitnami");
  EXPECT_EQ(first_login(read_in_image({{"DEFAULT_USER", "a"}, {"PASSWORD", "b"}})), "a:b");
  EXPECT_EQ(first_login(read_settings({.environment = {{"RABBITMQ_PASSWORD", "b"}}})),
            "guest:guest");
}

TEST(Bitnami, KeysThatOnlyStartLikeDefaultUserDoNotReplaceItsUser) {
  const std::string tags = "default_user_tags.administrator = true";
  EXPECT_EQ(first_login(read_in_image({{"USERNAME", "a"}, {"PASSWORD", "b"}}, tags)), "a:b");
  EXPECT_EQ(first_login(read_in_image({{"USERNAME", "a"}}, tags)), "a:bitnami");
}

TEST(Bitnami, TheDefaultPasswordWorksOnlyFromLoopback) {
  const auto local = [](const BitnamiVariables& variables, const std::string& conf = "") {
    return read_in_image(variables, conf).settings.loopback_users;
  };
  EXPECT_THAT(local({{"NODE_TYPE", "stats"}}), testing::ElementsAre("user"));
  EXPECT_THAT(local({{"USERNAME", "a"}}), testing::ElementsAre("a"));
  EXPECT_THAT(local({{"PASSWORD", "b"}}), testing::IsEmpty());
  EXPECT_THAT(local({{"MANAGEMENT_ALLOW_WEB_ACCESS", "true"}}), testing::IsEmpty());
  for (const char* conf : {"default_pass = b", "loopback_users = none", "loopback_users.a = false"})
    EXPECT_THAT(local({{"USERNAME", "a"}}, conf), testing::IsEmpty()) << conf;
}

TEST(Bitnami, GuestCanBeKeptToLoopback) {
  EXPECT_THAT(read_in_image({{"USERNAME", "guest"}, {"MANAGEMENT_ALLOW_WEB_ACCESS", "false"}})
                  .settings.loopback_users,
              testing::Contains("guest"));
}

TEST(Bitnami, FilesForTheOfficialImageKeepTheirUser) {
  EXPECT_EQ(first_login(read_in_image({{"PASSWORD", "b"}, {"DEFAULT_PASS", "c"}})), "guest:c");
  EXPECT_EQ(first_login(read_in_image({{"USERNAME", "a"}, {"PASSWORD", "b"}},
                                      "default_user = c\ndefault_pass = d")),
            "c:d");
  EXPECT_EQ(first_login(read_in_image({{"PASSWORD", "guest"}})), "guest:guest");
  EXPECT_EQ(first_login(read_in_image({{"USER", "a"}, {"PASSWORD", "b"}})), "a:b");
  EXPECT_EQ(first_login(read_in_image({{"USER", "a"}, {"PASSWORD", "b"}}, "", by_script_variable)),
            "guest:guest");
}

TEST(Bitnami, SecuritySettingsAreAppliedOrRefused) {
  EXPECT_THAT(read_in_image({{"USERNAME", "a"}, {"MANAGEMENT_ALLOW_WEB_ACCESS", "false"}})
                  .settings.loopback_users,
              testing::ElementsAre("a"));
  EXPECT_EQ(read_in_image({{"MANAGEMENT_BIND_IP", "127.0.0.1"}}, "management.tcp.ip = 0.0.0.0")
                .settings.management.host,
            "127.0.0.1");
  const Reading ldap = read_in_image({{"ENABLE_LDAP", "yes"},
                                      {"LDAP_SERVERS", "one two"},
                                      {"LDAP_TLS", "yes"},
                                      {"LDAP_USER_DN_PATTERN", "cn=${username},dc=example"}});
  EXPECT_EQ(ldap.problems(), "");
  EXPECT_TRUE(ldap.settings.auth.ldap.use_ssl);
  for (const auto& [name, value] : BitnamiVariables{{"HASHED_PASSWORD", "x"},
                                                    {"PASSWORD_FILE", "/no/such"},
                                                    {"ENABLE_LDAP", "perhaps"},
                                                    {"PLUGINS", "rabbitmq_auth_backend_amqp"}})
    EXPECT_THAT(read_in_image({{name, value}}).problems(), testing::HasSubstr("RABBITMQ_" + name));
}

TEST(Bitnami, ANodeJoinsTheNamedOne) {
  const auto seeds = [](const char* own) {
    const Reading reading = read_in_image({{"NODE_NAME", own}, {"CLUSTER_NODE_NAME", "rabbit@a"}});
    EXPECT_EQ(reading.settings.node_name, own);
    return reading.settings.seeds;
  };
  EXPECT_THAT(seeds("rabbit@b"), testing::ElementsAre(Endpoint{"a", 25672}));
  EXPECT_THAT(seeds("rabbit@a"), testing::IsEmpty());
}

}  // namespace
}  // namespace warren::config
