#include "broker/protocols/mqtt/state/inventory_payloads.h"

#include "broker/protocols/mqtt/state/fence_payloads.h"
#include "broker/protocols/mqtt/state/mqtt_encoding.h"
#include "broker/protocols/mqtt/state/mqtt_session_table.h"
#include "tests/unit/broker/queue/fixture.h"

namespace warren::mqtt {
namespace {

MqttInventory inventory_with(std::initializer_list<std::string_view> keys,
                             std::uint64_t queue = 7) {
  MqttInventory inventory{.queues = {QueueId(), QueueId(queue)}};
  for (const std::string_view key : keys)
    inventory.add("queue", key);
  return inventory;
}

class MqttInventories : public testing::Test {
 protected:
  MqttEpoch connect(bool clean_start = false) {
    const MqttOperation operation{
        .action = MqttAction::connect, .key = key, .expiry_s = 60, .clean_start = clean_start};
    return MqttStatus::from_value(table.apply(queue::session_a, operation, {}, changes).value)
        .epoch;
  }
  queue::Outcome apply(const std::string& payload) {
    return apply_mqtt_command(table, queue::session_a, payload, {}, changes);
  }
  bool is_complete(const MqttInventory& recorded, const MqttInventory& found) {
    apply(mqtt_set_inventory_command(key, epoch, recorded));
    return apply(mqtt_adopt_inventory_command(key, epoch, found)).value == 1;
  }

  queue::Machine machine;
  MqttSessionTable table{machine};
  MqttSessionKey key{"/", CatalogIndex(1), "sensor"};
  queue_group::PartChanges changes;
  MqttEpoch epoch = connect();
};

TEST_F(MqttInventories, ASessionMayGainQueuesAndSubscriptionsButNotLoseThem) {
  const MqttInventory two = inventory_with({"a", "b"});
  EXPECT_TRUE(is_complete({}, two));
  EXPECT_TRUE(is_complete(two, inventory_with({"b", "a"})));
  EXPECT_TRUE(is_complete(two, inventory_with({"a", "b", "c"})));
  EXPECT_TRUE(is_complete({.subscriptions = 2}, two));
  EXPECT_FALSE(is_complete(two, inventory_with({"a"})));
  EXPECT_FALSE(is_complete(two, inventory_with({"a", "c"})));
  EXPECT_FALSE(is_complete(two, inventory_with({"a", "b"}, 8)));
  EXPECT_FALSE(is_complete(inventory_with({}), {}));
}

TEST_F(MqttInventories, OnlyAnIncompleteSessionForgetsItsReceivedPacketIds) {
  table.apply(queue::session_a,
              {.action = MqttAction::receive, .key = key, .epoch = epoch, .packet_ids = {3}}, {},
              changes);
  ASSERT_TRUE(is_complete({}, inventory_with({"a"})));
  EXPECT_EQ(table.find(key)->packet_ids->received.size(), 1u);
  ASSERT_FALSE(is_complete(inventory_with({"a"}), {}));
  EXPECT_TRUE(table.find(key)->packet_ids->received.empty());
}

TEST_F(MqttInventories, ItSurvivesATakeoverAndASnapshotButNotACleanStart) {
  const MqttInventory one = inventory_with({"a"});
  table.clear_changed();
  apply(mqtt_set_inventory_command(key, epoch, one));
  EXPECT_EQ(table.changed().size(), 1u);
  connect();
  EXPECT_EQ(apply(mqtt_set_inventory_command(key, epoch, {})).code, queue::OutcomeCode::rejected);
  EXPECT_EQ(apply(mqtt_read_inventory_command(key)).value, one.checksum());
  MqttSessionRecord restored;
  ASSERT_TRUE(decode_mqtt_record(encode_mqtt_record(*table.find(key)), restored));
  EXPECT_EQ(*restored.inventory, one);
  connect(true);
  EXPECT_EQ(apply(mqtt_read_inventory_command(key)).value, MqttInventory().checksum());
}

TEST_F(MqttInventories, ATruncatedCommandIsRejected) {
  const std::string whole = mqtt_set_inventory_command(key, epoch, inventory_with({"a"}));
  for (std::size_t size = 0; size < whole.size(); ++size)
    EXPECT_EQ(apply(whole.substr(0, size)).code, queue::OutcomeCode::rejected) << size;
}

}  // namespace
}  // namespace warren::mqtt
