// Reads the state of streams from the replicas on one lane. Runs on that lane's reactor.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "broker/cluster/lane/lane.h"
#include "broker/inspect/log/log_state.h"
#include "broker/inspect/scope.h"

namespace warren::inspect {

// Has no row for a queue that is not a stream. `node` is this node's name.
std::vector<LogState> log_states(cluster::Lane& lane,
                                 std::span<const catalog::QueueInfo* const> queues,
                                 LogDetail detail, const std::string& node);

}  // namespace warren::inspect
