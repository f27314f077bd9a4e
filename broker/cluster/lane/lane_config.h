// Settings of a node's lanes, and the memory budget that they share. Plain values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "broker/catalog_group/catalog_observer.h"
#include "broker/cluster/lane/old_data_pace.h"
#include "broker/queue_group/leader/leader_config.h"
#include "broker/queue_group/session/session_config.h"
#include "broker/raft_group/group.h"

namespace warren::cluster {

// Limits for the whole node, divided evenly among its lanes.
struct Budget {
  std::size_t entry_cache_bytes = 32u << 20;  // recent contents, for consumers that keep up
  std::size_t publish_bytes = 8u << 20;       // publishes without an outcome
};

struct LaneConfig {
  raft_group::GroupConfig groups;
  queue_group::LeaderConfig leader;
  queue_group::SessionConfig session;
  bool compression = true;  // of batches to Raft groups, once the feature level allows it
  Budget budget;
  std::size_t turn_bytes = 256u << 10;  // delivery limit per turn; other work waits behind it
  Milliseconds lease{2500};             // duration of the routing lease
  Milliseconds dead_refused{3000};      // a node that refuses connections this long is dead
  Milliseconds dead_silent{60000};      // a node that is silent this long is dead
  // Leadership moves to the preferred leader once it has been in sync for this long. 0: never.
  Milliseconds lead_patience{20000};
  NodeId self;
  DiskId disk;
  std::uint64_t cluster_id = 0;  // the store's; after a forced recovery, the catalog's lags
  std::size_t index = 0;         // of this lane
  std::size_t count = 1;         // number of lanes
  std::shared_ptr<AwaitingLanes> awaiting = std::make_shared<AwaitingLanes>(0);
  // The same, but a publish that waits for another node's leader counts too.
  std::shared_ptr<AwaitingLanes> publishing = std::make_shared<AwaitingLanes>(0);
  // A replica that is missing from the store may have been lost with a torn tail.
  bool may_lack_replicas = false;
  catalog_group::CatalogObserver* catalog_observer = nullptr;
  // Whether the client of a publish learns of its outcome. May be null.
  bool (*awaits_confirm)(queue::Origin) = nullptr;

  bool has(GroupId group) const { return group.value % count == index; }
};

}  // namespace warren::cluster
