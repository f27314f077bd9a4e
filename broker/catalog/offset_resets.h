// The feature level from which a stream records when the offset of a consumer was reset.
// docs/internals/decisions/0011-streams.md.
#pragma once

#include "broker/catalog/levels.h"

namespace warren::catalog {

constexpr Level recorded_resets_level{5};

}  // namespace warren::catalog
