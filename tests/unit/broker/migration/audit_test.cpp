#include "broker/migration/audit.h"

#include <gtest/gtest.h>

#include "broker/amqp_codec/wire.h"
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

TEST(Audit, SkippedOffsetsStayUnverifiedWithoutTheStreamProtocol) {
  Discrepancies discrepancies{{{"/", "s"}, {"skipped", false, 5}}};
  StreamAudit(Uri{}, {}).resolve(discrepancies);
  EXPECT_TRUE(discrepancies.at({"/", "s"}).reason.contains("rabbitmq_stream is not enabled"));
}

TEST(StreamScan, CountsOnlyCompressedBatches) {
  std::string chunk;
  amqp::WireWriter writer(chunk);
  writer.u16(0x5000);
  writer.u16(3);
  writer.u32(1 + 7 + 7);
  writer.raw(std::string(16, '\0'));
  writer.u64(100);
  writer.raw(std::string(16, '\0'));
  writer.long_string("single");
  for (const std::uint8_t type : {0x80, 0x90}) {
    writer.u8(type);
    writer.u16(7);
    writer.u32(99);
    writer.long_string("batch");
  }
  StreamScan scan;
  ASSERT_TRUE(scan.add(chunk));
  EXPECT_EQ(scan.end, 115u);
  EXPECT_EQ(scan.compressed, 7u);
  chunk.pop_back();
  EXPECT_FALSE(scan.add(chunk));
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
