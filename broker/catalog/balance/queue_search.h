// Evens out the nodes' loads by moving queues to the groups of other nodes. Pure: any thread.
#pragma once

#include <cstddef>

#include "broker/catalog/balance/assignment.h"

namespace warren::catalog::balance {

// Moves at most `budget` queues, and subtracts their number from it. Returns false if none was
// moved.
bool move_queues(Assignment& assignment, Measure measure, std::size_t& budget);

}  // namespace warren::catalog::balance
