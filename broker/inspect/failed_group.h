// FailedGroup: a summary of all nodes' reports about a Raft group that cannot apply its log.
#pragma once

#include <cstdint>
#include <string>

#include "broker/base/ids.h"

namespace warren::inspect {

struct FailedGroup {
  std::uint32_t suspended = 0;  // replicas
  bool has_working_leader = false;
  NodeId source;                   // has the newest state of those; empty if none has a state
  EntryIndex saved_through;        // the last entry that this state includes
  bool may_miss_confirmed = true;  // after that entry
  std::string obstacle;            // why the group cannot be given up; empty if it can
};

}  // namespace warren::inspect
