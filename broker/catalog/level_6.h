// The feature level of the formats and results that release 0.5.0 lacks. They are listed in
// docs/internals/storage-format.md. Pure.
#pragma once

#include "broker/catalog/levels.h"

namespace warren::catalog {

constexpr Level level_6{6};

}  // namespace warren::catalog
