// How the lanes of a node behave, and the octets that they share. Plain values.
#pragma once

#include <cstddef>
#include <memory>

#include "broker/cluster/old_data_pace.h"
#include "broker/queue_group/leader_config.h"
#include "broker/queue_group/session_config.h"
#include "broker/raft_group/group.h"

namespace warren::cluster {

// A node's bounds. Its lanes share them evenly.
struct Budget {
  std::size_t entry_cache_bytes = 32u << 20;  // recent contents, for consumers that keep up
  std::size_t publish_bytes = 8u << 20;       // publishes without an outcome
};

struct LaneConfig {
  raft_group::GroupConfig groups;
  queue_group::LeaderConfig leader;
  queue_group::SessionConfig session;
  Budget budget;
  std::size_t turn_octets = 256u << 10;  // delivered in one turn: whatever comes next waits for it
  Milliseconds lease{2500};              // to route
  Milliseconds dead_refused{3000};       // a node that refuses connections for so long is dead
  // The member that is meant to lead gets the lead once it has been in sync for so long. 0: never.
  Milliseconds lead_patience{20000};
  NodeId self;
  DiskId disk;
  std::size_t index = 0;  // of this lane
  std::size_t count = 1;  // lanes
  std::shared_ptr<AwaitingLanes> awaiting = std::make_shared<AwaitingLanes>(0);
  // A replica that is not here may have been lost with a torn tail.
  bool may_lack_replicas = false;

  bool has(GroupId group) const { return group.value % count == index; }
};

}  // namespace warren::cluster
