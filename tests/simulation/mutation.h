// Selects one of the patches in mutations/. Only the program simulation_mutated contains them.
#pragma once

#include <string_view>

namespace warren::simulation {

// The name of the active patch, or empty. Set in each run's process before it starts.
inline std::string_view mutation;

}  // namespace warren::simulation
