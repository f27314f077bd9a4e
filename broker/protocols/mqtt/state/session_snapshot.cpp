#include "broker/protocols/mqtt/state/session_snapshot.h"

#include <optional>
#include <string>

#include "broker/protocols/mqtt/state/mqtt_encoding.h"

namespace warren::mqtt {

namespace {

std::string mqtt_part_key(MqttEpoch id) {
  ByteWriter out;
  out.u8(mqtt_part_prefix);
  out.u64_be(id.value);
  return out.take();
}

StatePart part_of_fences(const RetainedFences& fences) {
  StatePart part{std::string(1, mqtt_part_prefix), std::nullopt};
  if (!fences.all().empty()) part.octets = fences.encode();
  return part;
}

}  // namespace

void add_mqtt_parts(const MqttSessionTable& table, std::vector<StatePart>& parts) {
  if (!table.fences().all().empty()) parts.push_back(part_of_fences(table.fences()));
  for (const auto& [id, record] : table.records())
    parts.push_back({mqtt_part_key(id), encode_mqtt_record(record)});
}

void add_mqtt_changes(const MqttSessionTable& table, bool everything,
                      std::vector<StatePart>& parts) {
  if (table.fences().has_changed() && (!everything || table.fences().all().empty()))
    parts.push_back(part_of_fences(table.fences()));
  for (const MqttEpoch id : table.changed()) {
    const auto found = table.records().find(id);
    if (found == table.records().end())
      parts.push_back({mqtt_part_key(id), std::nullopt});
    else if (!everything)
      parts.push_back({mqtt_part_key(id), encode_mqtt_record(found->second)});
  }
  if (everything) add_mqtt_parts(table, parts);
}

bool restore_mqtt_part(MqttSessionTable& table, std::string_view key, std::string_view bytes) {
  return key.size() == 1 ? table.fences().restore(bytes) : table.restore_record(bytes);
}

}  // namespace warren::mqtt
