#include "broker/config/image/kafka_service.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <regex>
#include <string>

#include "broker/config/image/data_place.h"
#include "broker/config/load.h"
#include "tests/unit/broker/config/image/container_files.h"

namespace warren::config {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

class KafkaService : public ContainerFiles {
 protected:
  std::string problems(const Environment& variables = {}, const std::string& data_dir = "") const {
    Reading reading = read_settings({.environment = {variables.begin(), variables.end()}});
    EXPECT_EQ(reading.problems(), "");
    const Volumes volumes(root);
    Settings& settings = reading.settings;
    settings.data_dir = choose_data_dir(volumes, {.configured = data_dir}, settings.image);
    return fmt::format("{}", fmt::join(check_kafka_service(settings, variables, volumes), "\n"));
  }

  // Adds the variables that the refusal names.
  Environment advised(Environment variables) const {
    const std::string text = problems(variables);
    const std::regex assignment(R"(\((WARREN_\w+)=(\S+)\))");
    for (std::sregex_iterator at(text.begin(), text.end(), assignment), end; at != end; ++at)
      variables[(*at)[1]] = (*at)[2];
    return variables;
  }

  const Environment enabled{{"WARREN_KAFKA_ENABLED", "true"}};
};

TEST_F(KafkaService, TheAdviceForTheListenersOfEachImageIsSufficient) {
  for (const Environment& service : {
           Environment{
               {"KAFKA_LISTENERS", "PLAINTEXT://:19092,CONTROLLER://:9093,HOST://:9092"},
               {"KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://broker:19092, HOST://localhost:29092"}},
           Environment{{"KAFKA_ADVERTISED_LISTENERS",
                        "PLAINTEXT://kafka:29092,PLAINTEXT_HOST://localhost:9092"}},
           Environment{{"KAFKA_CFG_LISTENERS", "PLAINTEXT://:9092,RAFT://:9093,OUT-1://[::]:9094"},
                       {"KAFKA_CFG_CONTROLLER_LISTENER_NAMES", "RAFT"},
                       {"KAFKA_CFG_ADVERTISED_LISTENERS", "PLAINTEXT://:9092,OUT-1://[::1]:9094"}},
           Environment{{"KAFKA_LISTENERS", "PLAINTEXT://127.0.0.1:9092"}},
           Environment{{"KAFKA_ADVERTISED_HOST_NAME", "kafka"}, {"KAFKA_PORT", "9095"}},
           Environment{{"KAFKA_NODE_ID", "1"}},
       }) {
    EXPECT_THAT(problems(service), HasSubstr("kafka.enabled"));
    EXPECT_THAT(problems(service), Not(HasSubstr("9093")));
    EXPECT_EQ(problems(advised(service)), "") << problems(service);
  }
}

TEST_F(KafkaService, AListenerMustHaveTheSamePortReachAndAdvertisedAddress) {
  const auto check = [&](const std::string& bound, const std::string& advertised) {
    return problems({{"WARREN_KAFKA_ENABLED", "true"},
                     {"WARREN_KAFKA_ADVERTISED_HOST", "kafka"},
                     {"KAFKA_LISTENERS", bound},
                     {"KAFKA_ADVERTISED_LISTENERS", advertised}});
  };
  EXPECT_EQ(check("A://0.0.0.0:9092", "A://kafka:9092"), "");
  EXPECT_THAT(check("A://:9094", "A://kafka:9092"), HasSubstr("LISTENERS_TCP_A=9094"));
  EXPECT_THAT(check("A://localhost:9092", "A://kafka:9092"), HasSubstr("A=localhost:9092"));
  EXPECT_THAT(check("A://:9092", "A://other:9092"), HasSubstr("kafka.advertised_listeners.tcp.a"));
  EXPECT_THAT(check("A://:9092", "A://kafka:1"), HasSubstr("A=kafka:1"));
  for (const char* invalid : {"9092", "A://", "A://kafka", "A://:x", "://:"})
    EXPECT_THAT(check(invalid, ""), HasSubstr("kafka.listeners.tcp.NAME")) << invalid;
}

TEST_F(KafkaService, AnOpenListenerDoesNotStandInForAProtectedOne) {
  Environment service = enabled;
  service["KAFKA_LISTENERS"] = "CLIENT://:9092";
  EXPECT_EQ(problems(service), "");
  service["KAFKA_LISTENER_SECURITY_PROTOCOL_MAP"] = "OTHER:PLAINTEXT, CLIENT:SASL_PLAINTEXT";
  EXPECT_THAT(problems(service), HasSubstr("kafka.allow_anonymous"));
  service["KAFKA_LISTENERS"] = "SSL://:9092";
  EXPECT_THAT(problems(service), HasSubstr("kafka.listeners.ssl.ssl"));
}

TEST_F(KafkaService, VariablesOfServiceLinksAndOtherServicesAreIgnored) {
  EXPECT_EQ(problems({{"KAFKA_PORT", "tcp://10.0.0.1:9092"},
                      {"KAFKA_PORT_9092_TCP_PORT", "9092"},
                      {"KAFKA_SERVICE_HOST", "10.0.0.1"},
                      {"KAFKA_ADVERTISED_PORT", "tcp://10.0.0.2:9092"},
                      {"KAFKA_LISTENERS_PORT", "tcp://10.0.0.3:9092"},
                      {"KAFKA_ENV_KAFKA_LISTENERS", "PLAINTEXT://:9092"}}),
            "");
  EXPECT_EQ(problems({{"KAFKA_HOST", "kafka"}, {"KAFKA_PORT", "9092"}, {"KAFKA_LISTENERS", ""}}),
            "");
  EXPECT_EQ(problems({{"KAFKA_LISTENERS", "A://:1"}, {"WARREN_KAFKA_ENABLED", "false"}}), "");
}

TEST_F(KafkaService, AMountedConfigurationNeedsKafkasProtocol) {
  mount("/mnt/shared/config/server.properties", "/server.properties", "ro");
  EXPECT_THAT(problems(), HasSubstr("kafka.enabled"));
  EXPECT_EQ(problems(enabled), "");
}

TEST_F(KafkaService, KafkasVolumeIsUsedOrRefused) {
  mount("/etc/kafka/secrets");
  mount("/data");
  EXPECT_EQ(problems(enabled), "");
  Environment named = enabled;
  named["KAFKA_LOG_DIRS"] = "/tmp/a,/data/./logs/";
  EXPECT_THAT(problems(named), HasSubstr("/data is a volume for Kafka's data"));
  mount("/var/lib/kafka/data");
  EXPECT_THAT(problems(enabled), HasSubstr("Mount the volume at /var/lib/warren"));
  EXPECT_THAT(problems(enabled, "/tmp/own"), HasSubstr("data_dir is /tmp/own"));
  EXPECT_EQ(problems(enabled, "/var/lib/kafka/data"), "");
  make("/var/lib/warren/store");
  EXPECT_THAT(problems(enabled), HasSubstr("docker cp"));
  mount("/var/lib/warren");
  EXPECT_EQ(problems(enabled), "");
}

TEST_F(KafkaService, BitnamisVolumeMustNotLockKafkasClientsOut) {
  mount("/bitnami");
  Environment service{{"WARREN_DEFAULT_USER", "user"},
                      {"WARREN_DEFAULT_PASS", "bitnami"},
                      {"WARREN_LOOPBACK_USERS", "user"}};
  EXPECT_EQ(problems(service), "");
  service.insert(enabled.begin(), enabled.end());
  EXPECT_THAT(problems(service), HasSubstr("Mount the volume at /var/lib/warren"));
  make("/bitnami/warren/store");
  EXPECT_EQ(problems(service), "");
}

TEST_F(KafkaService, KafkasDataIsFoundInAnyVolume) {
  mount("/srv");
  make("/srv/one/logs/__consumer_offsets-0");
  EXPECT_THAT(problems(enabled),
              AllOf(HasSubstr("/srv/one/logs contains"), HasSubstr("move_from")));
  EXPECT_THAT(problems(enabled, "/srv/warren"), HasSubstr("/srv/one/logs contains"));
  std::filesystem::remove_all(root + "/srv/one");
  mount("/bitnami");
  EXPECT_EQ(problems(enabled), "");
  make("/bitnami/kafka/data/meta.properties");
  EXPECT_THAT(problems(enabled), HasSubstr("/bitnami/kafka/data contains"));
  mount("/var/lib/warren");
  make("/var/lib/warren/redpanda/controller");
  EXPECT_THAT(problems(enabled), HasSubstr("/var/lib/warren contains"));
  make("/var/lib/warren/store");
  EXPECT_EQ(problems(enabled), "");
}

TEST_F(KafkaService, AFirstStartBesideKafkasDataIsRefusedDespiteAnOwnVolume) {
  mount("/var/lib/warren");
  mount("/var/lib/kafka/data");
  EXPECT_EQ(problems(enabled), "");
  mount("/srv");
  make("/srv/logs/meta.properties");
  EXPECT_THAT(problems(enabled), HasSubstr("/srv/logs contains"));
  make("/var/lib/kafka/data/meta.properties");
  for (const Environment& variables : {enabled, Environment()})
    EXPECT_THAT(problems(variables),
                AllOf(HasSubstr("/var/lib/kafka/data contains"), HasSubstr("Remove that volume")));
  EXPECT_EQ(problems({{"WARREN_KAFKA_ENABLED", "false"}}), "");
  make("/var/lib/warren/store");
  EXPECT_EQ(problems(enabled), "");
}

}  // namespace
}  // namespace warren::config
