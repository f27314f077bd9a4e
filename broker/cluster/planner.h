// The planner: decides where each group is meant to live, and when a node is forgotten. The
// Registrar commits its steps, and each group's Mover follows them. Pure.
#pragma once

#include <optional>

#include "broker/catalog/command.h"
#include "broker/catalog/roster.h"

namespace warren::cluster {

// Nothing: all is as it should be, or waits for a group or a node. Copies that are missing come
// first, for all groups at once. Copies that would merely lie better elsewhere move one at a time.
std::optional<catalog::Command> plan_next(const catalog::Roster& roster);

}  // namespace warren::cluster
