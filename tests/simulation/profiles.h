// The plans of all runs, and the rare cases that the runs must reach. A rare case is a key of
// World::tally, and belongs to the profile whose short runs are most likely to reach it.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "tests/simulation/plan.h"

namespace warren::simulation {

struct Profile {
  std::string_view name;
  Plan plan;
  std::vector<std::string_view> cases;
};

const std::vector<Profile>& profiles();
// Both return null if there is none.
const Profile* find_profile(std::string_view name);
const Profile* profile_of_case(std::string_view rare_case);

// The plan of a run without a profile: a long storm of all faults. The seed draws its features.
Plan mixed_plan(std::uint64_t seed);
// The same clients, without any fault.
Plan calm_plan(Plan plan);

}  // namespace warren::simulation
