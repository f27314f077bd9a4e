// One run of the simulation from a seed: load, faults, healing, drain, last checks.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tests/simulation/plan.h"
#include "tests/simulation/world.h"

namespace warren::simulation {

struct RunResult {
  std::vector<std::string> violations;  // empty: good
  Tally tally;
};

RunResult run(std::uint64_t seed, const Plan& plan, bool trace);

}  // namespace warren::simulation
