// The part of find_problems() that finds mistakes of applications. Pure: any thread.
#pragma once

#include <vector>

#include "broker/inspect/problems.h"

namespace warren::inspect {

void add_client_problems(const Observations& observed, std::vector<Problem>& problems);

}  // namespace warren::inspect
