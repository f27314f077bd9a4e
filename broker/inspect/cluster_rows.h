// Rows that describe the recent history and the health of a cluster. Pure values: any thread.
#pragma once

#include <cstdint>
#include <optional>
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

// How far a node's replicas are behind their leaders. An estimate that is unknown is absent.
struct CatchUpState {
  std::uint64_t rate = 0;  // its limit in bytes per second while clients are active; 0: unknown
  std::optional<std::uint64_t> remaining_bytes{}, remaining_seconds{};
};

// Whether a member has just answered a probe.
struct Liveness {
  std::string node;
  bool running = false;
  CatchUpState catch_up{};  // from its answer; that of a node of 0.5.0 has none
};

}  // namespace warren::inspect
