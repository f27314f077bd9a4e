// The snapshot parts of a group's MQTT sessions. Each record is a part, whose key is 's' and the
// record's id (u64), so a snapshot writes only the records that changed. The fences of its
// retained stores, if there are any, are one more part, whose key is 's' alone. Pure.
#pragma once

#include <string_view>
#include <vector>

#include "broker/base/state_part.h"
#include "broker/protocols/mqtt/state/mqtt_session_table.h"

namespace warren::mqtt {

constexpr char mqtt_part_prefix = 's';

void add_mqtt_parts(const MqttSessionTable& table, std::vector<StatePart>& parts);
// Appends the parts that were changed or deleted, and with `everything` the unchanged ones too.
void add_mqtt_changes(const MqttSessionTable& table, bool everything,
                      std::vector<StatePart>& parts);
// Returns false if the part is malformed.
bool restore_mqtt_part(MqttSessionTable& table, std::string_view key, std::string_view bytes);

}  // namespace warren::mqtt
