// The planner: decides on which nodes each group should be placed, and when a node is forgotten.
// The Registrar commits its steps, and each group's ReplicaMover carries them out. Pure.
#pragma once

#include <optional>

#include "broker/catalog/commands/command.h"
#include "broker/catalog/roster.h"

namespace warren::cluster {

// Returns nullopt if nothing needs to change, or if the next step must wait for a group or a node.
// Missing replicas are added first, for all groups at once. A replica that only needs rebalancing
// moves when its group is settled, and neither its sender nor its receiver has that role in another
// move (move_traffic.h).
std::optional<catalog::Command> plan_next(const catalog::Roster& roster);

}  // namespace warren::cluster
