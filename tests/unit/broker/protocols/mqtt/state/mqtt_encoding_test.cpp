#include "broker/protocols/mqtt/state/mqtt_encoding.h"

#include <gtest/gtest.h>

#include "broker/queue/transactions/transaction_codec.h"

namespace warren::queue {
namespace {

template <typename Value>
void expect_damage_is_refused(const std::string& bytes, bool (*decode)(std::string_view, Value&)) {
  const auto is_accepted = [decode](const std::string& damaged) {
    Value value;
    return decode(damaged, value);
  };
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(is_accepted(bytes.substr(0, size))) << size;
  EXPECT_FALSE(is_accepted(bytes + "x"));
  EXPECT_FALSE(is_accepted("\xff" + bytes.substr(1)));
}

TEST(MqttEncoding, AnOperationHasItsStoredFormat) {
  const MqttOperation operation{MqttAction::receive,
                                {"v", CatalogIndex(2), "c"},
                                MqttEpoch(3),
                                4,
                                5,
                                true,
                                false,
                                "w",
                                6,
                                {8, 7}};
  const std::string golden{'\x85', 1, 'v', 2, 1, 'c', 3, 4, 1, 5, 1, 0, 1, 'w', 6, 2, 8, 7};
  EXPECT_EQ(encode_mqtt_operation(operation), golden);
  MqttOperation decoded;
  ASSERT_TRUE(decode_mqtt_operation(golden, decoded));
  EXPECT_EQ(decoded, operation);
  expect_damage_is_refused(golden, decode_mqtt_operation);
}

TEST(MqttEncoding, ARecordHasItsStoredFormat) {
  const SessionId node{NodeId(5), Incarnation(6)};
  MqttSessionRecord record{.key = {"v", CatalogIndex(2), "c"},
                           .id = MqttEpoch(3),
                           .epoch = MqttEpoch(4),
                           .owner = std::make_unique<MqttOwner>(MqttOwner{node, 7}),
                           .expiry_s = 8,
                           .has_old_queues = true,
                           .expires = Stamp(9),
                           .wills = {},
                           .replaced = {},
                           .packet_ids = {},
                           .decisions = {}};
  record.wills.edit().push_back({MqttEpoch(3), 10, Stamp(11), "w"});
  record.replaced.edit().push_back({MqttEpoch(3), {node, 12}});
  record.packet_ids.edit() = MqttPacketIds{{13}, {14}};
  record.decisions.edit().push_back({node, 15, 16});
  const std::string golden{1,  1, 'v', 2, 1, 'c', 3, 4,  1, 5,  6, 7,  8, 1, 9, 1,  3, 10,
                           11, 1, 'w', 1, 3, 5,   6, 12, 1, 13, 1, 14, 1, 5, 6, 15, 16};
  EXPECT_EQ(encode_mqtt_record(record), golden);
  MqttSessionRecord decoded;
  ASSERT_TRUE(decode_mqtt_record(golden, decoded));
  EXPECT_EQ(encode_mqtt_record(decoded), golden);
  expect_damage_is_refused(golden, decode_mqtt_record);
}

TEST(MqttEncoding, ReservationsHaveTheirStoredFormat) {
  const MqttOperation operation{.action = MqttAction::reserve,
                                .reservations = {{4, QueueId(5), {EntryIndex(6), Slot(7)}}}};
  const std::string golden{'\x8a', 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 4, 5, 6, 7};
  EXPECT_EQ(encode_mqtt_operation(operation), golden);
  expect_damage_is_refused(golden, decode_mqtt_operation);

  const std::string stored{2, 0, 0, 0, 3, 3, 0, 0, 0, 0, 0, 0, 0, 0, 1, 4, 5, 6, 7, 0};
  MqttSessionRecord record;
  ASSERT_TRUE(decode_mqtt_record(stored, record));
  EXPECT_EQ(record.packet_ids->reserved, operation.reservations);
  EXPECT_EQ(encode_mqtt_record(record), stored);
  expect_damage_is_refused(stored, decode_mqtt_record);
}

TEST(MqttEncoding, ATransactionStepWithFlagsIsNotAnOperation) {
  TransactionStep step{{}, TransactionAction::decide, {{NodeId(1), Incarnation(2)}}, GroupId(1)};
  step.skips_full = step.skips_unreachable = true;
  ByteWriter out;
  encode_transaction_step(out, step);
  EXPECT_FALSE(is_mqtt_operation(out.str()));
  ByteReader in(out.str());
  TransactionStep decoded;
  ASSERT_TRUE(decode_transaction_step(in, decoded));
  EXPECT_TRUE(decoded.action == step.action && decoded.skips_full && decoded.skips_unreachable);
}

}  // namespace
}  // namespace warren::queue
