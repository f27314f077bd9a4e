// RabbitMQ keeps a session's expiry in the x-expires of its queues, and a delayed will in a queue
// that dead-letters it. Both still apply after an import or a migration, until the client connects
// and the session's record replaces them. docs/internals/decisions/0028-mqtt-sessions.md.
#pragma once

#include <optional>
#include <string_view>

#include "broker/catalog/commands/command.h"
#include "broker/catalog/snapshot.h"

namespace warren::mqtt {

// Returns the next command that removes such state of the client, or nothing if none is left.
std::optional<catalog::Command> next_import_cleanup(const catalog::Snapshot& catalog,
                                                    std::string_view vhost,
                                                    std::string_view client_id);

}  // namespace warren::mqtt
