// How a node that is told to stop waits, while it serves, until the others can do without it
// (cluster/departure.h).
#pragma once

#include "broker/base/clock.h"
#include "broker/inspect/node/node_inspector.h"

namespace warren {

// Blocks for at most about `patience`. Main thread. REQUIRES: the node has served.
void await_leave(NodeInspector& inspector, Milliseconds patience);

}  // namespace warren
