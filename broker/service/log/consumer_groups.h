// An operator's change of a stream's consumer group. Listings read the groups from a replica, with
// queue_group::LogConsumerPart::streams_of(). Threads and errors: as in stored_offsets.h.
#pragma once

#include <string>

#include "broker/base/done.h"
#include "broker/base/ids.h"
#include "broker/service/reactor_context.h"

namespace warren::service {

// Ends a handover without waiting for the former member's client. A group that is not in a
// handover is unchanged. `done` gets false if the stream has no such group.
void activate_consumer_group(ReactorContext& context, QueueId stream, std::string name,
                             Done<bool> done);

}  // namespace warren::service
