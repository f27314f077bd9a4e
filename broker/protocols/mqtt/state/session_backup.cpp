#include "broker/protocols/mqtt/state/session_backup.h"

#include <utility>

#include "broker/protocols/mqtt/state/fence_payloads.h"
#include "broker/protocols/mqtt/state/mqtt_encoding.h"
#include "broker/protocols/mqtt/state/mqtt_placement.h"

namespace warren::mqtt {

namespace {

constexpr std::size_t session_page_bytes = 512u << 10;
constexpr std::size_t bytes_per_visited_session = 64;

// Such a session has only exclusive queues, and ends without a trace.
bool needs_no_backup(const MqttSessionRecord& record) {
  return record.owner && record.expiry_s == 0 && record.wills->empty();
}

}  // namespace

// The cursor is the id of the next record.
queue_group::PartBackupPage back_up_sessions(const MqttSessionTable& table,
                                             std::string_view cursor) {
  queue_group::PartBackupPage page;
  auto at = table.records().lower_bound(MqttEpoch(ByteReader(cursor).varint()));
  for (std::size_t bytes = 0; at != table.records().end() && bytes < session_page_bytes; ++at) {
    const MqttSessionRecord& record = at->second;
    bytes += bytes_per_visited_session;
    if (needs_no_backup(record)) continue;
    page.items.push_back({QueueId(), encode_mqtt_record(record), record.key.vhost});
    bytes += page.items.back().bytes.size();
  }
  if (at == table.records().end()) return page;
  ByteWriter next;
  next.varint(at->first.value);
  page.cursor = next.take();
  return page;
}

std::optional<queue::RestoreCommand> restore_session_command(const queue::SavedState& state,
                                                             const catalog::Snapshot& catalog,
                                                             std::uint64_t wall_ms) {
  MqttSessionRecord record;
  if (!decode_mqtt_record(state.bytes, record)) return std::nullopt;
  record.key = mqtt_session_key(catalog, state.vhost, record.key.client_id);
  return queue::RestoreCommand{
      mqtt_session_group(catalog, record.key),
      {{}, mqtt_part_id, mqtt_restore_command(record, state.group_time(wall_ms))}};
}

}  // namespace warren::mqtt
