// Clean-up after a queue's declare that the client got no answer to, because it timed out or its
// channel closed. The cluster may create the queue all the same. The functions retry for as long
// as the node runs, also in its next incarnation. They run on the caller's reactor.
#pragma once

#include <functional>
#include <memory>

#include "broker/service/backend/definitions.h"

namespace warren::service {

// Waits until the declare can no longer take effect. Then calls `found` with the queue of that
// name, if there is one.
void find_declared_queue(Definitions& definitions, const catalog::DeclareQueue& declare,
                         std::function<void(const catalog::QueueInfo&)> found);

// Deletes a queue whose generated name no client has learned.
void discard_unnamed_queue(Definitions& definitions, const catalog::QueueInfo& queue);

// Only the answer to its declare makes a generated name known. Without that, no client would ever
// use or delete the queue. `done` sets `answered` unless the channel has stopped waiting.
void define_unnamed_queue(Definitions& definitions, const catalog::DeclareQueue& command,
                          std::shared_ptr<const bool> answered, Done<catalog::Outcome> done);

}  // namespace warren::service
