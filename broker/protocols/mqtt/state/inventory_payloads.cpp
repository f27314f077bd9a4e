// After its kind, each command has the session's key. Those that replace the inventory continue
// with the epoch (varint) and the inventory.
#include "broker/protocols/mqtt/state/inventory_payloads.h"

#include <utility>

#include "broker/protocols/mqtt/state/mqtt_encoding.h"
#include "broker/protocols/mqtt/state/mqtt_session_table.h"

namespace warren::mqtt {

namespace {

std::string command_with_inventory(MqttPayload kind, const MqttSessionKey& key, MqttEpoch epoch,
                                   const MqttInventory& inventory) {
  ByteWriter out = begin_mqtt_payload(kind);
  encode_mqtt_key(out, key);
  out.varint(epoch.value);
  encode_inventory(out, inventory);
  return out.take();
}

}  // namespace

std::string mqtt_read_inventory_command(const MqttSessionKey& key) {
  ByteWriter out = begin_mqtt_payload(MqttPayload::read_inventory);
  encode_mqtt_key(out, key);
  return out.take();
}

std::string mqtt_set_inventory_command(const MqttSessionKey& key, MqttEpoch epoch,
                                       const MqttInventory& inventory) {
  return command_with_inventory(MqttPayload::set_inventory, key, epoch, inventory);
}

std::string mqtt_adopt_inventory_command(const MqttSessionKey& key, MqttEpoch epoch,
                                         const MqttInventory& found) {
  return command_with_inventory(MqttPayload::adopt_inventory, key, epoch, found);
}

queue::Outcome apply_inventory_command(MqttSessionTable& table, MqttPayload kind, ByteReader& in) {
  constexpr queue::Outcome malformed{queue::OutcomeCode::rejected};
  MqttSessionKey key;
  if (!decode_mqtt_key(in, key)) return malformed;
  if (kind == MqttPayload::read_inventory) {
    if (!in.at_end()) return malformed;
    const MqttSessionRecord* record = table.find(key);
    return {queue::OutcomeCode::ok,
            (record != nullptr ? *record->inventory : MqttInventory()).checksum()};
  }
  const MqttEpoch epoch(in.varint());
  const MqttInventory inventory = decode_inventory(in);
  if (!in.ok() || !in.at_end()) return malformed;
  MqttSessionRecord* record = table.edit_connected(key, epoch);
  if (record == nullptr)
    return {queue::OutcomeCode::rejected, std::to_underlying(MqttRefusal::stale)};
  if (kind == MqttPayload::adopt_inventory)
    return {queue::OutcomeCode::ok, record->adopt(inventory) ? 1u : 0u};
  record->inventory.edit() = inventory;
  return {};
}

}  // namespace warren::mqtt
