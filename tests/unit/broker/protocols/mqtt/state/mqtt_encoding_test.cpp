#include "broker/protocols/mqtt/state/mqtt_encoding.h"

#include <gtest/gtest.h>

#include "broker/protocols/mqtt/state/mqtt_session_table.h"
#include "broker/protocols/mqtt/state/packet_id_query.h"
#include "broker/queue/state/machine.h"
#include "broker/queue/transactions/transaction_codec.h"
#include "broker/queue_group/codec/stream_codec.h"

namespace warren::mqtt {
namespace {

using namespace queue;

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

TEST(MqttEncoding, ThePacketIdQueryHasTheFormatOfLevel3) {
  using namespace queue_group;
  Machine machine;
  MqttSessionTable table(machine);
  PartChanges changes;
  const MqttSessionKey key{"v", CatalogIndex(2), "c"};
  table.apply({}, {MqttAction::connect, key}, Stamp(1), changes);
  table.apply({},
              {.action = MqttAction::deliver, .key = key, .epoch = MqttEpoch(1), .packet_ids = {7}},
              Stamp(1), changes);
  const auto reply_to = [&](MqttEpoch epoch) {
    const Bytes payload = packet_id_query(key, epoch).payload;
    return encode_reply(Level3PartReply{answer_packet_id_query(table, machine, payload.view())});
  };
  EXPECT_EQ(encode_request(Level3PartRequest{packet_id_query(key, MqttEpoch(1)).payload}).view(),
            (std::string{4, 14, 1, 'v', 2, 1, 'c', 1}));
  EXPECT_EQ(reply_to(MqttEpoch(1)).view(), (std::string{4, 8, 0, 1, 7, 0, 0}));
  EXPECT_EQ(reply_to(MqttEpoch(2)).view(),
            (std::string{4, 8, 0, 0, 0, 1, '\x94', 3, 31} + "the MQTT session was taken over"));
  EXPECT_FALSE(answer_packet_id_query(table, machine, "x"));
}

TEST(MqttEncoding, ATransactionStepWithFlagsIsNotAnOperation) {
  TransactionStep step{{}, TransactionAction::decide, {{NodeId(1), Incarnation(2)}}, GroupId(1)};
  step.skips_full = step.skips_unreachable = true;
  ByteWriter out;
  encode_transaction_step(out, step);
  EXPECT_EQ(out.str().front() & level_3_command_bit, 0);
  ByteReader in(out.str());
  TransactionStep decoded;
  ASSERT_TRUE(decode_transaction_step(in, decoded));
  EXPECT_TRUE(decoded.action == step.action && decoded.skips_full && decoded.skips_unreachable);
}

}  // namespace
}  // namespace warren::mqtt
