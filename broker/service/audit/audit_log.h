// The audit log: one line for each change, with its user and address. The node that takes the
// request writes the line before it answers, and also if the client has gone. Runs on the caller's
// reactor. docs/monitor/audit.md is the manual.
#pragma once

#include <cstdint>
#include <string_view>

#include "broker/base/done.h"
#include "broker/catalog/commands/command.h"
#include "broker/service/audit/actor.h"
#include "broker/service/reactor_context.h"

namespace warren::service {

void log_audit(const Actor& actor, std::string_view action, std::string_view outcome);

// These return the callback to submit the change with. It logs the change, unless that was refused
// or declared something that exists, and calls `done`. The change's events name the actor.
Done<catalog::Outcome> audited(const ReactorContext& context, Actor actor,
                               const catalog::Command& command, Done<catalog::Outcome> done);
Done<std::uint64_t> audited_deletion(const ReactorContext& context, Actor actor, QueueId queue,
                                     Done<std::uint64_t> done);
// For a queue that has expired, or has lost its owner or its consumers.
Done<std::uint64_t> audited_deletion_by_node(const catalog::Snapshot& catalog, QueueId queue,
                                             Done<std::uint64_t> done);

}  // namespace warren::service
