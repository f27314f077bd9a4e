// When the rows of streams may be regrouped. docs/internals/decisions/0062-regrouping.md.
#pragma once

#include "broker/catalog/levels.h"

namespace warren::catalog {

constexpr Level regrouping_level{5};

// An internal parameter like cleaner_pause_parameter, but it pauses only regrouping.
inline constexpr char regrouping_pause_parameter[] = "backup/regrouping";

}  // namespace warren::catalog
