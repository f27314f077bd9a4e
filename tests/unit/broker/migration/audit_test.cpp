#include "broker/migration/audit.h"

#include <gtest/gtest.h>

#include "broker/migration/broker_inventory.h"
#include "broker/migration/clients.h"

namespace warren::migration {
namespace {

TEST(Audit, OffsetsAreMissingAtEitherEndOrInTheMiddle) {
  EXPECT_EQ(undelivered_offsets(30, 0, {.next = 30}), 0u);
  EXPECT_EQ(undelivered_offsets(30, 0, {.next = 20}), 10u);
  EXPECT_EQ(undelivered_offsets(30, 10, {.next = 30, .gap_end = 10, .gap_size = 10}), 10u);
  EXPECT_EQ(undelivered_offsets(30, 0, {.next = 30, .gap_end = 20, .gap_size = 10}), 10u);
  EXPECT_EQ(undelivered_offsets(30, std::nullopt, {}), 30u);
}

TEST(Audit, WhatRetentionHasRemovedIsNotMissing) {
  EXPECT_EQ(undelivered_offsets(20, 10, {.next = 30, .gap_end = 10, .gap_size = 10}), 0u);
}

TEST(Clients, AConnectionCountsBeforeTheStatisticsShowIt) {
  const Clients clients =
      Clients::of(parsed(R"([
      {"name": "app", "vhost": "v", "client_properties": {}},
      {"name": "move", "vhost": "v", "client_properties": {"product": "Warren"}}])"),
                  parsed(R"([{"name": "app", "vhost": "v"}, {"name": "move", "vhost": "v"},
      {"name": "new", "vhost": "v"}, {"name": "<rabbit@h.1.2.0>", "vhost": "v"},
      {"name": "elsewhere", "vhost": "w"}])"),
                  {"v"});
  EXPECT_EQ(clients.count(0), 2u);
  EXPECT_EQ(clients.count(5), 1u);
}

TEST(Clients, TheMigrationsKnownConnectionsHideNoNewClient) {
  const Clients clients = Clients::of(
      parsed(R"([{"name": "move", "vhost": "v", "client_properties": {"product": "Warren"}}])"),
      parsed(R"([{"name": "a:1 -> b:2", "vhost": "v", "user": "app"}])"), {"v"});
  EXPECT_EQ(clients.count(1), 1u);
  EXPECT_EQ(clients.describe(1), "user 'app' at a:1");
}

TEST(Clients, OnlyApplicationsOfOtherProtocolsPublishUncounted) {
  const json::value rows = parsed(R"([
      {"name": "a", "vhost": "a", "protocol": "AMQP 1-0", "client_properties": {}},
      {"name": "b", "vhost": "b", "protocol": "Web MQTT 5-0", "client_properties": {}},
      {"name": "c", "vhost": "c", "protocol": "AMQP 0-9-1", "client_properties": {}},
      {"name": "d", "vhost": "c", "protocol": "AMQP 1-0"},
      {"name": "e", "vhost": "c", "protocol": "AMQP 1-0",
       "client_properties": {"product": "Warren"}}])");
  const Clients clients = Clients::of(rows, rows, {"a", "b", "c"});
  EXPECT_EQ(clients.amqp10_in, std::set<std::string>{"a"});
  EXPECT_EQ(clients.mqtt_in, std::set<std::string>{"b"});
}

TEST(Clients, OnlyTheShovelsOfOtherBrokersCount) {
  const json::value rows = parsed(R"([
      {"name": "a", "vhost": "v", "client_properties": {"connection_name": "Shovel own"}},
      {"name": "b", "vhost": "v",
       "client_properties": {"connection_name": "Shovel far", "product": "Warren"}}])");
  EXPECT_EQ(Clients::of(rows, rows, {"v"}).count(0), 2u);
  EXPECT_EQ(Clients::of(rows, rows, {"v"}, {"Shovel own"}).count(0), 1u);
}

TEST(BrokerInventory, AnOldExportGetsItsVhostsDetailsAndItsClassicQueuesKeepTheirType) {
  json::value file = parsed(R"({"vhosts": [{"name": "v"}, {"name": "/"}], "queues": [
      {"vhost": "v", "arguments": {}}, {"vhost": "v", "arguments": {"x-queue-type": "quorum"}},
      {"vhost": "/", "arguments": {}}]})");
  add_vhost_details(file.get_object(), parsed(R"([{"name": "/", "default_queue_type": "undefined"},
      {"name": "v", "metadata": {"tags": ["t"], "default_queue_type": "quorum"}}])"));
  EXPECT_EQ(file, parsed(R"({"vhosts": [
      {"name": "v", "metadata": {"tags": ["t"], "default_queue_type": "quorum"}},
      {"name": "/", "metadata": {}}], "queues": [
      {"vhost": "v", "arguments": {"x-queue-type": "classic"}},
      {"vhost": "v", "arguments": {"x-queue-type": "quorum"}},
      {"vhost": "/", "arguments": {}}]})"));
}

}  // namespace
}  // namespace warren::migration
