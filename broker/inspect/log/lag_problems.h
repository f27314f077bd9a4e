// The problem of consumers that are far behind the end of their stream. Pure: any thread.
#pragma once

#include <vector>

#include "broker/inspect/problems.h"
#include "broker/inspect/survey.h"

namespace warren::inspect {

void add_lag_problems(const Survey& survey, std::vector<Problem>& problems);

}  // namespace warren::inspect
