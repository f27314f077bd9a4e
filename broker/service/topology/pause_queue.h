// Pauses or resumes a queue's deliveries. Runs on the caller's reactor.
// docs/internals/decisions/0045-pauses-and-storage-limits.md.
#pragma once

#include "broker/base/done.h"
#include "broker/catalog/commands/command.h"
#include "broker/service/backend/definitions.h"
#include "broker/service/backend/groups.h"

namespace warren::service {

// `done` runs once the queue's group has committed the change; after a pause, no leader sends
// another message. If it gets error 541, the change may still take effect.
void pause_queue(Definitions& definitions, Groups& groups, catalog::PauseQueue command,
                 Done<catalog::Outcome> done);

}  // namespace warren::service
