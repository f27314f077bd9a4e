// The commands with which the catalog's leader initializes a new cluster. Each is a log entry of
// its own, so a leader can fail between them, and the next one repeats them. Any thread.
#pragma once

#include <vector>

#include "broker/catalog/commands/command.h"
#include "broker/catalog/snapshot.h"
#include "broker/cluster/membership/member_config.h"

namespace warren::cluster {

// Empty once a node has registered, because a leader proposes them before any registration.
// REQUIRES: `catalog` includes all entries of earlier leaders.
std::vector<catalog::Command> bootstrap_steps(const MemberConfig& config,
                                              const Belonging& belonging,
                                              const catalog::Snapshot& catalog);

}  // namespace warren::cluster
