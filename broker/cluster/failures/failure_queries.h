// Answers the queries with which an operator's node examines, saves and gives up a group whose
// replicas are suspended.
#pragma once

#include "broker/cluster/lane/lanes.h"

namespace warren::cluster {

// REQUIRES: the lanes have loaded their groups.
void answer_failure_queries(peers::Wire& wire, const Lanes& lanes);

}  // namespace warren::cluster
