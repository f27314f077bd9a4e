// The query has the session's key and the epoch. The answer has the packet ids (mqtt_encoding.h),
// and a boolean that is true for an error. The error's code and text then follow.
#include "broker/protocols/mqtt/state/packet_id_query.h"

#include <utility>

#include "broker/base/error.h"
#include "broker/protocols/mqtt/state/mqtt_encoding.h"
#include "broker/protocols/mqtt/state/mqtt_session_table.h"
#include "broker/queue/state/machine.h"

namespace warren::mqtt {

namespace {

// A message that has left its queue cannot be resent, so its exchange continues with PUBREL.
MqttPacketIds ids_to_resume(MqttPacketIds ids, const queue::Machine& machine) {
  for (const MqttReservation& reservation : std::exchange(ids.reserved, {})) {
    const queue::QueueRecord* source = machine.find(reservation.queue);
    if (source != nullptr && !source->messages.find(reservation.message))
      ids.delivered.push_back(reservation.packet_id);
    else
      ids.reserved.push_back(reservation);
  }
  return ids;
}

}  // namespace

queue_group::PartQuery packet_id_query(const MqttSessionKey& key, MqttEpoch epoch) {
  ByteWriter out;
  encode_mqtt_key(out, key);
  out.varint(epoch.value);
  return {queue::level_3_part, Bytes(out.take())};
}

// Only the connection of this epoch changes the ids, so even a deposed leader's answer is current.
std::optional<Bytes> answer_packet_id_query(const MqttSessionTable& table,
                                            const queue::Machine& machine,
                                            std::string_view payload) {
  ByteReader in(payload);
  MqttSessionKey key;
  if (!decode_mqtt_key(in, key)) return std::nullopt;
  const MqttEpoch epoch(in.varint());
  if (!in.ok() || !in.at_end()) return std::nullopt;
  const MqttSessionRecord* record = table.find(key);
  const bool is_latest = record != nullptr && record->epoch == epoch;
  ByteWriter out;
  encode_packet_ids(out, is_latest ? ids_to_resume(*record->packet_ids, machine) : MqttPacketIds());
  out.boolean(!is_latest);
  if (!is_latest) {
    out.varint(std::to_underlying(ReplyCode::not_found));
    out.string("the MQTT session was taken over");
  }
  return Bytes(out.take());
}

std::optional<MqttPacketIds> decode_packet_id_answer(std::string_view answer) {
  ByteReader in(answer);
  MqttPacketIds ids;
  if (!decode_packet_ids(in, ids) || in.boolean() || !in.ok() || !in.at_end()) return std::nullopt;
  return ids;
}

}  // namespace warren::mqtt
