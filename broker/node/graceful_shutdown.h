// Graceful shutdown: a node that is told to stop keeps serving until the other nodes no longer need
// it (cluster/membership/departure.h).
#pragma once

#include "broker/base/clock.h"
#include "broker/inspect/node/node_inspector.h"
#include "broker/node/health.h"

namespace warren {

// Blocks for at most about `patience`. Main thread. REQUIRES: the node has served.
void await_leave(NodeId self, NodeInspector& inspector, Health& health, Milliseconds timeout);

}  // namespace warren
