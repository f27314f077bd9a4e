// WallOffset: how far the wall clock is ahead of a group's time. The group's time ignores clock
// steps and standstills, so the two differ after a clock correction or a restore. Times that
// clients send or see are converted with this. Pure value.
// docs/internals/decisions/0010-replicated-time.md.
#pragma once

#include <algorithm>
#include <cstdint>

#include "broker/base/ids.h"
#include "broker/base/standstills.h"

namespace warren::raft_group {

struct WallOffset {
  std::int64_t ms = 0;  // apart from the standstills; negative: the wall clock is behind
  const Standstills* standstills = &no_standstills;  // of the group's lane

  // Both readings must be taken at the same moment.
  static WallOffset between(Stamp wall, Stamp group) {
    return {static_cast<std::int64_t>(wall.value - group.value)};
  }
  Stamp to_wall(Stamp group) const { return shifted(standstills->to_wall(group), ms); }
  Stamp to_group(Stamp wall) const { return standstills->to_group(shifted(wall, -ms)); }

  auto operator<=>(const WallOffset&) const = default;

 private:
  // Saturates, because clients can send arbitrary timestamps.
  static Stamp shifted(Stamp time, std::int64_t by_ms) {
    const auto distance = static_cast<std::uint64_t>(by_ms < 0 ? -by_ms : by_ms);
    return Stamp(by_ms < 0 ? time.value - std::min(time.value, distance)
                           : time.value + std::min(UINT64_MAX - time.value, distance));
  }
};

}  // namespace warren::raft_group
