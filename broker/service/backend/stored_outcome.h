// For writers that remove an original once a queue has its copy. Pure.
// docs/internals/decisions/0019-hosts-out-of-reach.md.
#pragma once

#include "broker/queue/client_command.h"
#include "broker/queue_group/session/held_queues.h"

namespace warren::service {

// False if the message is only in this node's memory, because its queue's node is unreachable.
inline bool is_stored(const queue::Outcome& outcome) {
  return outcome.code == queue::OutcomeCode::ok && outcome != queue_group::held_outcome;
}

}  // namespace warren::service
