// Aligns periodic work with the wall clock. Most of the cost of a wake-up is cold caches, so an
// idle cluster is cheapest if the timers of all its nodes expire together. Pure.
#pragma once

#include <cstdint>

#include "broker/base/clock.h"

namespace warren::runtime {

// The time until the next multiple of `period`. It is within (0, period], so a wrong or jumping
// clock never delays the work. REQUIRES: period > 0.
constexpr Milliseconds aligned_wait(Milliseconds period, std::uint64_t wall_ms) {
  return period - Milliseconds(wall_ms % static_cast<std::uint64_t>(period.count()));
}

}  // namespace warren::runtime
