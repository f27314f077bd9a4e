// Rows that describe the recent history and the health of a cluster. Pure values: any thread.
#pragma once

#include <cstdint>
#include <string>

#include "broker/base/ids.h"

namespace warren::inspect {

struct Election {
  GroupId group;
  std::uint64_t term = 0;
  NodeId leader;
  std::uint64_t wall_ms = 0;  // when a replica learned the result
};

// An alarm other than those for memory and disk space, as `warrenctl status` shows it.
struct NodeAlarm {
  std::string node, text;
};

// Whether a member has just answered a probe.
struct Liveness {
  std::string node;
  bool running = false;
};

}  // namespace warren::inspect
