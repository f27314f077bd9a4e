// The encodings of MQTT operations in batches, and of MQTT session records in snapshots. All are of
// feature level 3. The decoders return false for malformed input. Pure.
#pragma once

#include <string>
#include <string_view>

#include "broker/base/codec.h"
#include "broker/protocols/mqtt/state/mqtt_session_record.h"
#include "broker/queue/client_command.h"

namespace warren::mqtt {

void encode_mqtt_key(ByteWriter& out, const MqttSessionKey& key);
bool decode_mqtt_key(ByteReader& in, MqttSessionKey& key);
void encode_packet_ids(ByteWriter& out, const MqttPacketIds& ids);
bool decode_packet_ids(ByteReader& in, MqttPacketIds& ids);

std::string encode_mqtt_operation(const MqttOperation& operation);
bool decode_mqtt_operation(std::string_view bytes, MqttOperation& operation);
queue::PartCommand command_of(const MqttOperation& operation, queue::Origin origin = {});

std::string encode_mqtt_record(const MqttSessionRecord& record);
bool decode_mqtt_record(std::string_view bytes, MqttSessionRecord& record);

}  // namespace warren::mqtt
