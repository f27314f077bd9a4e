// When users may have SCRAM keys. docs/internals/decisions/0065-scram.md.
#pragma once

#include "broker/catalog/levels.h"

namespace warren::catalog {

constexpr Level scram_level{5};

}  // namespace warren::catalog
