// Decides on the declaring node whether a new queue is balanced or led by one node. QueuePlacer
// then chooses its group. Pure: any thread. Source: RabbitMQ's queue leader locators.
#pragma once

#include <optional>
#include <vector>

#include "broker/catalog/snapshot.h"

namespace warren::catalog {

struct DeclaringNode {
  NodeId id;
  std::vector<GroupId> led;  // the groups that it leads at the moment
};

// Returns nullopt below `spread_level`, and for a queue that is not replicated.
std::optional<PlacementRequest> locate_queue(const Snapshot& catalog, const DeclareQueue& command,
                                             DeclaringNode self);

}  // namespace warren::catalog
