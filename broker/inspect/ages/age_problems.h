// The part of find_problems() that reports stuck consumers and old backlogs. Pure: any thread.
#pragma once

#include <vector>

#include "broker/inspect/problems.h"

namespace warren::inspect {

// Names at most ten queues of each kind, and counts the others in one more problem. A backlog is
// left out if `problems` already reports that its queue has no consumer.
void add_age_problems(const Survey& survey, std::vector<Problem>& problems);

}  // namespace warren::inspect
