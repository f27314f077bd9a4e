// A command or a query starts with its kind (u8). Numbers are varints, and a list of connections
// extends to the end of the payload.
//
//   leave            an MqttOperation (mqtt_encoding.h)
//   guarded_connect  an MqttOperation
//   fence            catalog index, connections
//   lift             connections
//   replaced         group, session key, epoch; the answer has the record's id and connections
//   restore          the present in the saved group's time, a record (mqtt_encoding.h)
#include "broker/protocols/mqtt/state/fence_payloads.h"

#include <cstdint>
#include <utility>

#include "broker/protocols/mqtt/state/inventory_payloads.h"
#include "broker/protocols/mqtt/state/mqtt_encoding.h"
#include "broker/protocols/mqtt/state/mqtt_session_table.h"

namespace warren::mqtt {

namespace {

std::string with_connections(ByteWriter out, std::span<const queue::ConnectionId> connections) {
  for (const queue::ConnectionId& id : connections)
    encode_connection_id(out, id);
  return out.take();
}

std::optional<std::vector<queue::ConnectionId>> decode_connections(ByteReader& in) {
  std::vector<queue::ConnectionId> connections;
  while (in.ok() && !in.at_end())
    connections.push_back(decode_connection_id(in));
  if (!in.ok()) return std::nullopt;
  return connections;
}

}  // namespace

std::string mqtt_leave_command(const MqttOperation& disconnect) {
  ByteWriter out = begin_mqtt_payload(MqttPayload::leave);
  out.raw(encode_mqtt_operation(disconnect));
  return out.take();
}

std::string mqtt_guarded_connect_command(const MqttOperation& connect) {
  ByteWriter out = begin_mqtt_payload(MqttPayload::guarded_connect);
  out.raw(encode_mqtt_operation(connect));
  return out.take();
}

std::string mqtt_fence_command(std::span<const queue::ConnectionId> connections,
                               CatalogIndex seen_at) {
  ByteWriter out = begin_mqtt_payload(MqttPayload::fence);
  out.varint(seen_at.value);
  return with_connections(std::move(out), connections);
}

std::string mqtt_lift_command(std::span<const queue::ConnectionId> connections) {
  return with_connections(begin_mqtt_payload(MqttPayload::lift), connections);
}

std::string mqtt_restore_command(const MqttSessionRecord& saved, Stamp saved_now) {
  ByteWriter out = begin_mqtt_payload(MqttPayload::restore);
  out.varint(saved_now.value);
  out.raw(encode_mqtt_record(saved));
  return out.take();
}

queue::Outcome apply_mqtt_command(MqttSessionTable& table, SessionId sender,
                                  std::string_view payload, Stamp now,
                                  queue_group::PartChanges& changes) {
  constexpr queue::Outcome malformed{queue::OutcomeCode::rejected};
  ByteReader in(payload);
  const auto kind = static_cast<MqttPayload>(in.u8());
  if (kind >= MqttPayload::read_inventory && kind <= MqttPayload::adopt_inventory)
    return apply_inventory_command(table, kind, in);
  if (kind == MqttPayload::leave) {
    MqttOperation operation;
    if (!decode_mqtt_operation(in.rest(), operation) || operation.action != MqttAction::disconnect)
      return malformed;
    table.leave(sender, operation, now, changes);
    return {};
  }
  if (kind == MqttPayload::guarded_connect) {
    MqttOperation operation;
    if (!decode_mqtt_operation(in.rest(), operation) || operation.action != MqttAction::connect)
      return malformed;
    const MqttSessionRecord* record = table.find(operation.key);
    if (record != nullptr && record->expiry_s > 0 && !record->has_ended(now) &&
        record->epoch != operation.epoch)
      return {queue::OutcomeCode::in_use, record->epoch.value};
    return table.apply(sender, operation, now, changes);
  }
  if (kind == MqttPayload::restore) {
    const queue::TimeShift shift{Stamp(in.varint()), now};
    MqttSessionRecord saved;
    if (!decode_mqtt_record(in.rest(), saved)) return malformed;
    return table.restore_saved(std::move(saved), shift, changes);
  }
  if (kind != MqttPayload::fence && kind != MqttPayload::lift) return malformed;
  const CatalogIndex seen_at(kind == MqttPayload::fence ? in.varint() : 0);
  const std::optional<std::vector<queue::ConnectionId>> connections = decode_connections(in);
  if (!connections) return malformed;
  if (kind == MqttPayload::fence)
    table.fences().add(*connections, seen_at);
  else
    table.fences().lift(*connections);
  return {};
}

Bytes mqtt_replaced_query(GroupId group, const MqttSessionKey& key, MqttEpoch epoch) {
  ByteWriter out = begin_mqtt_payload(MqttPayload::replaced);
  out.varint(group.value);
  encode_mqtt_key(out, key);
  out.varint(epoch.value);
  return Bytes(out.take());
}

// Connections only leave the list while the epoch is the latest, so a deposed leader's answer may
// have too many, but never too few.
std::optional<Bytes> answer_mqtt_query(const MqttSessionTable& table, std::string_view payload) {
  ByteReader in(payload);
  if (in.u8() != std::to_underlying(MqttPayload::replaced)) return std::nullopt;
  const GroupId group(static_cast<std::uint32_t>(in.varint()));
  MqttSessionKey key;
  if (!decode_mqtt_key(in, key)) return std::nullopt;
  const MqttEpoch epoch(in.varint());
  const MqttSessionRecord* record = table.find(key);
  if (!in.ok() || !in.at_end() || record == nullptr || record->epoch != epoch) return std::nullopt;
  ByteWriter out;
  out.varint(record->id.value);
  for (const MqttSessionRecord::Replaced& old : *record->replaced)
    encode_connection_id(out, {old.owner.session, mqtt_token(group, old.epoch)});
  return Bytes(out.take());
}

std::optional<MqttReplaced> decode_mqtt_replaced(std::string_view answer) {
  ByteReader in(answer);
  const MqttEpoch record(in.varint());
  std::optional<std::vector<queue::ConnectionId>> connections = decode_connections(in);
  if (!connections) return std::nullopt;
  return MqttReplaced{record, *std::move(connections)};
}

}  // namespace warren::mqtt
