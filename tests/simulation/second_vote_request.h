// A scenario in which a node votes for one candidate, restarts, and then gets the delayed request
// of another candidate for the same term. Raft's invariants notice if both are elected.
#pragma once

#include "tests/simulation/cluster.h"

namespace warren::simulation {

// REQUIRES: a healthy cluster of three nodes. It leaves a link cut.
void play_second_vote_request(Cluster& cluster);

}  // namespace warren::simulation
