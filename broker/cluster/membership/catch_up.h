// Determines what a starting node still lacks before clients are sent to it. Each replica that the
// catalog places on the node must have the group's log and the role that the catalog assigns,
// unless it is still moving there from a healthy node. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "broker/base/ids.h"
#include "broker/catalog/definitions.h"
#include "broker/inspect/listings.h"

namespace warren::cluster {

// Returns true if the member has the whole log, except for what the next round of appends brings.
bool is_in_sync(const inspect::GroupMember& member, const inspect::Group& group);

struct CatchUp {
  std::size_t replicas = 0;                 // how many the node should host
  std::vector<std::string> missing;         // one description per replica that is not ready
  std::vector<std::string> without_leader;  // groups whose state is unknown

  std::string text() const;  // for operators; empty if nothing is missing
};

// Each group's commit index at the first check. The node must reach it exactly, because even a few
// missed entries can be hundreds of MiB.
using Missed = std::map<GroupId, std::uint64_t>;

// `groups`: as their leaders report them. The caller keeps `missed` between checks. `abstaining`:
// the groups whose replica on this node does not vote, which leaders of earlier releases do not
// report.
CatchUp look_at_replicas(NodeId self, std::span<const catalog::GroupInfo> wanted,
                         std::span<const inspect::Group> groups, Missed& missed,
                         std::span<const GroupId> abstaining = {});

}  // namespace warren::cluster
