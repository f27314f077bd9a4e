// What a node that starts still lacks before clients are sent to it: each replica that the catalog
// wants there is to have the group's log, and the role that the catalog wants. Pure.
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

// Has the log but for what the next round of appends brings.
bool is_in_sync(const inspect::GroupMember& member, const inspect::Group& group);

struct CatchUp {
  std::size_t replicas = 0;                 // that the node is to host
  std::vector<std::string> missing;         // one text each that is not ready
  std::vector<std::string> without_leader;  // nothing can be said of these

  std::string text() const;  // for people; empty: nothing is missing
};

// Each group's commit index at the first look. The node must have all of that: a few entries that
// it missed can be hundreds of MiB.
using Missed = std::map<GroupId, std::uint64_t>;

// `groups`: as their leaders see them. `missed` is kept from look to look.
CatchUp look_at_replicas(NodeId self, std::span<const catalog::GroupInfo> wanted,
                         std::span<const inspect::Group> groups, Missed& missed);

}  // namespace warren::cluster
