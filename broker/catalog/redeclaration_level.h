// From this level, every node repeats a declaration whose queue is being deleted, so a leader may
// answer that such a queue is gone. An older node would close its client's channel. Every leader
// also checks Seal::if_expired. Pure.
#pragma once

#include "broker/catalog/levels.h"

namespace warren::catalog {

constexpr Level redeclaration_level{5};

}  // namespace warren::catalog
