// Deletes a queue for a client or an operator. Call it on the context's reactor.
#pragma once

#include <cstdint>

#include "broker/base/done.h"
#include "broker/service/reactor_context.h"

namespace warren::service {

// As Definitions::delete_queue(), but `if_unused` also considers the consumers of a stream that its
// leader does not know. One that starts during the call may be missed.
void delete_queue_for_client(ReactorContext& context, QueueId queue, bool if_unused, bool if_empty,
                             Done<std::uint64_t> done);

}  // namespace warren::service
