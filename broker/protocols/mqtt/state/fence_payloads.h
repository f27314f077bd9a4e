// The commands and the query for mqtt_part_id, which fence replaced connections and restore
// sessions: their payloads, and what they do. They need at least feature level 4. Pure.
// docs/internals/decisions/0028-mqtt-sessions.md.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/protocols/mqtt/state/mqtt_command.h"
#include "broker/queue/client_command.h"
#include "broker/queue_group/parts/part_leader.h"

namespace warren::mqtt {

class MqttSessionTable;
struct MqttSessionRecord;

// --- Payloads of commands.
// For a session's group: like `disconnect`, but the connection counts as replaced until a
// `disconnect` follows.
std::string mqtt_leave_command(const MqttOperation& disconnect);
// For a session's group, from feature level 6: like `connect`, unless a persistent session exists
// whose epoch is not `connect.epoch`. Nothing then changes, and the outcome is `in_use` with that
// session's epoch.
std::string mqtt_guarded_connect_command(const MqttOperation& connect);
// For the group of a retained store: see RetainedFences.
std::string mqtt_fence_command(std::span<const queue::ConnectionId> connections,
                               CatalogIndex seen_at);
std::string mqtt_lift_command(std::span<const queue::ConnectionId> connections);
// For a session's group: see MqttSessionTable::restore_saved() and queue::TimeShift.
std::string mqtt_restore_command(const MqttSessionRecord& saved, Stamp saved_now);

queue::Outcome apply_mqtt_command(MqttSessionTable& table, SessionId sender,
                                  std::string_view payload, Stamp now,
                                  queue_group::PartChanges& changes);

// --- The query for a session's replaced connections that have not disconnected.
struct MqttReplaced {
  MqttEpoch record;  // MqttSessionRecord::id
  std::vector<queue::ConnectionId> connections;
};

// `group` is the session's. The query is refused if `epoch` is not the session's latest.
Bytes mqtt_replaced_query(GroupId group, const MqttSessionKey& key, MqttEpoch epoch);
std::optional<Bytes> answer_mqtt_query(const MqttSessionTable& table, std::string_view payload);
// Returns nothing if the answer is malformed.
std::optional<MqttReplaced> decode_mqtt_replaced(std::string_view answer);

}  // namespace warren::mqtt
