// The records of MQTT sessions in a backup, with their expiry and their wills. An item is a record
// as a snapshot encodes it. Needs feature level 4. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/catalog/snapshot.h"
#include "broker/protocols/mqtt/state/mqtt_session_table.h"
#include "broker/queue/backup/saved_state.h"
#include "broker/queue_group/parts/replicated_part.h"

namespace warren::mqtt {

// See ReplicatedPart::back_up().
queue_group::PartBackupPage back_up_sessions(const MqttSessionTable& table,
                                             std::string_view cursor);
// See PartType::restore_to_vhost.
std::optional<queue::RestoreCommand> restore_session_command(const queue::SavedState& state,
                                                             const catalog::Snapshot& catalog,
                                                             std::uint64_t wall_ms);

}  // namespace warren::mqtt
