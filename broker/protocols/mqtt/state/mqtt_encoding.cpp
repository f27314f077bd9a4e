// Fields are varints and strings in the order of their declaration. A list starts with its length,
// and an optional value with a boolean. An operation starts with 128 plus its action (u8), and a
// record with its version (u8). Only `reserve` and records from version 2 have a list of
// reservations. A record of version 3 (feature level 4) ends with its inventory.
#include "broker/protocols/mqtt/state/mqtt_encoding.h"

#include <algorithm>
#include <utility>

#include "broker/queue/transactions/transaction_codec.h"

namespace warren::mqtt {

namespace {

constexpr std::uint8_t mqtt_record_version = 1, mqtt_record_version_with_reservations = 2,
                       mqtt_record_version_with_inventory = 3;

void encode_id_list(ByteWriter& out, const std::vector<std::uint16_t>& ids) {
  out.varint(ids.size());
  for (const std::uint16_t id : ids)
    out.varint(id);
}

void decode_id_list(ByteReader& in, std::vector<std::uint16_t>& ids) {
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left)
    ids.push_back(static_cast<std::uint16_t>(in.varint()));
}

void encode_id_lists(ByteWriter& out, const MqttPacketIds& ids) {
  encode_id_list(out, ids.received);
  encode_id_list(out, ids.delivered);
}

bool decode_id_lists(ByteReader& in, MqttPacketIds& ids) {
  decode_id_list(in, ids.received);
  decode_id_list(in, ids.delivered);
  return in.ok() && std::ranges::is_sorted(ids.received);
}

void encode_reservations(ByteWriter& out, const std::vector<MqttReservation>& reservations) {
  out.varint(reservations.size());
  for (const MqttReservation& one : reservations) {
    out.varint(one.packet_id);
    out.varint(one.queue.value);
    out.varint(one.message.entry.value);
    out.varint(one.message.slot.value);
  }
}

void decode_reservations(ByteReader& in, std::vector<MqttReservation>& reservations) {
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
    MqttReservation& one = reservations.emplace_back();
    one.packet_id = static_cast<std::uint16_t>(in.varint());
    one.queue = QueueId(in.varint());
    one.message = {EntryIndex(in.varint()), Slot(static_cast<std::uint32_t>(in.varint()))};
  }
}

void encode_mqtt_owner(ByteWriter& out, const MqttOwner& owner) {
  out.varint(owner.session.node.value);
  out.varint(owner.session.incarnation.value);
  out.varint(owner.key);
}

MqttOwner decode_mqtt_owner(ByteReader& in) {
  return {{NodeId(static_cast<std::uint32_t>(in.varint())), Incarnation(in.varint())}, in.varint()};
}

}  // namespace

void encode_mqtt_key(ByteWriter& out, const MqttSessionKey& key) {
  out.string(key.vhost);
  out.varint(key.vhost_id.value);
  out.string(key.client_id);
}

bool decode_mqtt_key(ByteReader& in, MqttSessionKey& key) {
  key.vhost = in.string();
  key.vhost_id = CatalogIndex(in.varint());
  key.client_id = in.string();
  // The table finds the end of a vhost by adding one to its id.
  return in.ok() && key.vhost_id.value != UINT64_MAX;
}

void encode_packet_ids(ByteWriter& out, const MqttPacketIds& ids) {
  encode_id_lists(out, ids);
  encode_reservations(out, ids.reserved);
}

bool decode_packet_ids(ByteReader& in, MqttPacketIds& ids) {
  if (!decode_id_lists(in, ids)) return false;
  decode_reservations(in, ids.reserved);
  return in.ok();
}

std::string encode_mqtt_operation(const MqttOperation& operation) {
  ByteWriter out;
  out.u8(
      static_cast<std::uint8_t>(queue::level_3_command_bit | std::to_underlying(operation.action)));
  encode_mqtt_key(out, operation.key);
  out.varint(operation.epoch.value);
  out.varint(operation.owner_key);
  out.boolean(operation.expiry_s.has_value());
  if (operation.expiry_s) out.varint(*operation.expiry_s);
  out.boolean(operation.clean_start);
  out.boolean(operation.drops_will);
  out.string(operation.will);
  out.varint(operation.will_delay_s);
  encode_id_list(out, operation.packet_ids);
  if (operation.action == MqttAction::reserve) encode_reservations(out, operation.reservations);
  return out.take();
}

queue::PartCommand command_of(const MqttOperation& operation, queue::Origin origin) {
  return {origin, queue::level_3_part, encode_mqtt_operation(operation)};
}

bool decode_mqtt_operation(std::string_view bytes, MqttOperation& operation) {
  ByteReader in(bytes);
  operation.action = static_cast<MqttAction>(in.u8() ^ queue::level_3_command_bit);
  if (operation.action > MqttAction::reserve || !decode_mqtt_key(in, operation.key)) return false;
  operation.epoch = MqttEpoch(in.varint());
  operation.owner_key = in.varint();
  if (in.boolean()) operation.expiry_s = static_cast<std::uint32_t>(in.varint());
  operation.clean_start = in.boolean();
  operation.drops_will = in.boolean();
  operation.will = in.string();
  operation.will_delay_s = static_cast<std::uint32_t>(in.varint());
  decode_id_list(in, operation.packet_ids);
  if (operation.action == MqttAction::reserve) decode_reservations(in, operation.reservations);
  return in.ok() && in.at_end();
}

std::string encode_mqtt_record(const MqttSessionRecord& record) {
  ByteWriter out;
  const bool has_inventory = *record.inventory != MqttInventory();
  const bool has_reservations = has_inventory || !record.packet_ids->reserved.empty();
  if (has_inventory)
    out.u8(mqtt_record_version_with_inventory);
  else
    out.u8(has_reservations ? mqtt_record_version_with_reservations : mqtt_record_version);
  encode_mqtt_key(out, record.key);
  out.varint(record.id.value);
  out.varint(record.epoch.value);
  out.boolean(record.owner != nullptr);
  if (record.owner) encode_mqtt_owner(out, *record.owner);
  out.varint(record.expiry_s);
  out.boolean(record.has_old_queues);
  out.varint(record.expires.value);
  out.varint(record.wills->size());
  for (const MqttSessionRecord::Will& will : *record.wills) {
    out.varint(will.epoch.value);
    out.varint(will.delay_s);
    out.varint(will.due.value);
    out.string(will.bytes);
  }
  out.varint(record.replaced->size());
  for (const MqttSessionRecord::Replaced& old : *record.replaced) {
    out.varint(old.epoch.value);
    encode_mqtt_owner(out, old.owner);
  }
  encode_id_lists(out, *record.packet_ids);
  if (has_reservations) encode_reservations(out, record.packet_ids->reserved);
  out.varint(record.decisions->size());
  for (const queue::TransactionId& id : *record.decisions)
    queue::encode_transaction_id(out, id);
  if (has_inventory) encode_inventory(out, *record.inventory);
  return out.take();
}

bool decode_mqtt_record(std::string_view bytes, MqttSessionRecord& record) {
  ByteReader in(bytes);
  const std::uint8_t version = in.u8();
  if (version < mqtt_record_version || version > mqtt_record_version_with_inventory) return false;
  const bool has_reservations = version >= mqtt_record_version_with_reservations;
  if (!decode_mqtt_key(in, record.key)) return false;
  record.id = MqttEpoch(in.varint());
  record.epoch = MqttEpoch(in.varint());
  if (in.boolean()) record.owner = std::make_unique<MqttOwner>(decode_mqtt_owner(in));
  record.expiry_s = static_cast<std::uint32_t>(in.varint());
  record.has_old_queues = in.boolean();
  record.expires = Stamp(in.varint());
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left)
    record.wills.edit().push_back({MqttEpoch(in.varint()), static_cast<std::uint32_t>(in.varint()),
                                   Stamp(in.varint()), std::string(in.string())});
  for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left)
    record.replaced.edit().push_back({MqttEpoch(in.varint()), decode_mqtt_owner(in)});
  MqttPacketIds ids;
  if (!decode_id_lists(in, ids)) return false;
  if (has_reservations) decode_reservations(in, ids.reserved);
  if (ids != MqttPacketIds()) record.packet_ids.edit() = std::move(ids);
  for (std::uint64_t left = in.varint(); left > 0; --left)
    if (!queue::decode_transaction_id(in, record.decisions.edit().emplace_back())) return false;
  if (version == mqtt_record_version_with_inventory) record.inventory.edit() = decode_inventory(in);
  return in.ok() && in.at_end() && record.id && record.id <= record.epoch;
}

}  // namespace warren::mqtt
