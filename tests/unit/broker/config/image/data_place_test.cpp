#include "broker/config/image/data_place.h"

#include <gtest/gtest.h>

#include <string>

#include "broker/config/rabbitmq/rabbitmq_variables.h"
#include "tests/unit/broker/config/image/container_files.h"

namespace warren::config {
namespace {

class DataPlace : public ContainerFiles {
 protected:
  std::string chosen(const DataWishes& wishes = {}) {
    facts = {};
    return choose_data_dir(Volumes(root), wishes, facts);
  }

  ImageFacts facts;
};

TEST_F(DataPlace, AnyVariableForRabbitmqsDataNamesTheVolume) {
  mount("/data");
  for (const char* name : {"RABBITMQ_DATA_DIR", "RABBITMQ_QUORUM_DIR", "RABBITMQ_STREAM_DIR"}) {
    const RabbitmqVariables variables(Environment{{name, "/data"}});
    EXPECT_EQ(chosen({.mnesia_path = variables.data_folder()}), "/data/warren") << name;
  }
}

TEST_F(DataPlace, EachRuleOverridesThoseBefore) {
  EXPECT_EQ(chosen(), "/var/lib/warren");
  EXPECT_EQ(facts.unused_volume, "");
  mount("/bitnami");
  EXPECT_EQ(chosen(), "/bitnami/warren");
  mount("/bitnami/rabbitmq/mnesia");
  EXPECT_EQ(chosen(), "/bitnami/rabbitmq/mnesia/warren");
  mount("/var/lib/rabbitmq");
  EXPECT_EQ(chosen(), "/var/lib/rabbitmq/warren");
  mount("/var/lib/rabbitmq/mnesia");
  EXPECT_EQ(chosen(), "/var/lib/rabbitmq/mnesia/warren");
  mount("/data");
  EXPECT_EQ(chosen({.mnesia_path = "/data//warren-rabbit"}), "/data/warren-rabbit");
  mount("/var/lib/warren");
  EXPECT_EQ(chosen({.mnesia_path = "/data/warren-rabbit"}), "/var/lib/warren");
  EXPECT_EQ(chosen({.configured = "/data/own"}), "/data/own");
  EXPECT_TRUE(facts.is_first_start);
  make("/bitnami/warren/store");
  EXPECT_EQ(chosen({.configured = "/data/own"}), "/bitnami/warren");
  EXPECT_FALSE(facts.is_first_start);
  make("/data/own/store");
  EXPECT_EQ(chosen({.configured = "/data/own"}), "/data/own");
}

TEST_F(DataPlace, AStoreInTheAnonymousVolumeIsKeptAndReported) {
  mount("/var/lib/rabbitmq");
  make("/var/lib/warren/store");
  EXPECT_EQ(chosen(), "/var/lib/warren");
  EXPECT_EQ(facts.unused_volume, "/var/lib/rabbitmq");
  make("/var/lib/rabbitmq/warren/store");
  EXPECT_EQ(chosen(), "/var/lib/rabbitmq/warren");
  EXPECT_EQ(facts.unused_volume, "");
}

TEST_F(DataPlace, AConfiguredDirectoryOutsideTheVolumeIsReported) {
  mount("/var/lib/warren");
  EXPECT_EQ(chosen({.configured = "/tmp/data"}), "/tmp/data");
  EXPECT_EQ(facts.unused_volume, "/var/lib/warren");
}

TEST_F(DataPlace, BitnamisVolumeAtWarrensPathGetsASubfolder) {
  mount("/var/lib/warren");
  make("/var/lib/warren/rabbitmq/mnesia/rabbit@old/msg_stores");
  EXPECT_EQ(chosen(), "/var/lib/warren/warren");
}

TEST_F(DataPlace, OnlyWritableVolumesAreUsed) {
  mount("/var/lib/rabbitmq", "/cookie", "ro,relatime");
  EXPECT_EQ(chosen({.mnesia_path = "/tmp/warren-rabbit"}), "/var/lib/warren");
}

TEST_F(DataPlace, RabbitmqDataIsReportedOnlyBesideANewStore) {
  mount("/var/lib/rabbitmq");
  make("/var/lib/rabbitmq/mnesia/rabbit@a-plugins-expand");
  chosen();
  EXPECT_EQ(facts.rabbitmq_data, "");
  make("/var/lib/rabbitmq/mnesia/rabbit@a/quorum");
  chosen();
  EXPECT_EQ(facts.rabbitmq_data, "/var/lib/rabbitmq/mnesia/rabbit@a");
  chosen({.configured = "/var/lib/rabbitmq/x/y"});
  EXPECT_EQ(facts.rabbitmq_data, "/var/lib/rabbitmq/mnesia/rabbit@a");
  mount("/var/lib/warren");
  chosen();
  EXPECT_EQ(facts.rabbitmq_data, "");
  make("/var/lib/rabbitmq/warren/store");
  chosen();
  EXPECT_EQ(facts.rabbitmq_data, "");
}

TEST_F(DataPlace, RabbitmqsVolumeAtWarrensPathGetsASubfolderToo) {
  mount("/var/lib/warren");
  make("/var/lib/warren/mnesia/node/msg_stores");
  EXPECT_EQ(chosen(), "/var/lib/warren/warren");
  EXPECT_EQ(facts.rabbitmq_data, "/var/lib/warren/mnesia/node");
}

}  // namespace
}  // namespace warren::config
