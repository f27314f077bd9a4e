// TimeShift: converts the times of a group that was backed up to those of the group that its state
// is restored to. Each group has its own replicated time. A pure value.
#pragma once

#include <algorithm>
#include <cstdint>

#include "broker/base/ids.h"

namespace warren::queue {

struct TimeShift {
  // The same moment in both groups.
  Stamp saved_now, now;

  Stamp operator()(Stamp saved) const {
    constexpr std::uint64_t longest_ms = std::uint64_t{1} << 42;  // 139 years
    if (saved >= saved_now) return now.next(std::min(saved.value - saved_now.value, longest_ms));
    return Stamp(now.value - std::min(now.value, saved_now.value - saved.value));
  }
};

}  // namespace warren::queue
