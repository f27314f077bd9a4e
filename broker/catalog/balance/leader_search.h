// Evens out the nodes' loads by giving groups to other voters. Pure: any thread.
#pragma once

#include "broker/catalog/balance/assignment.h"

namespace warren::catalog::balance {

// Returns false if no leader was moved.
bool move_leaders(Assignment& assignment, Measure measure);

}  // namespace warren::catalog::balance
