// From this level, a queue with x-consumer-disconnected-timeout records its exclusive use and the
// messages that filters have selected. Pure.
#pragma once

#include "broker/catalog/levels.h"

namespace warren::catalog {

constexpr Level consumer_marks_level{5};

}  // namespace warren::catalog
