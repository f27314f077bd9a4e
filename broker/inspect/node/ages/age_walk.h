// Reads the ages of the queues that this node leads, on all lanes and in slices, so that clients
// are not delayed. Any thread; `done` runs on a reactor.
#pragma once

#include <functional>
#include <vector>

#include "broker/cluster/lane/lanes.h"
#include "broker/inspect/ages/age_limits.h"
#include "broker/inspect/ages/age_rows.h"

namespace warren::inspect {

struct AgeRequest {
  std::vector<QueueId> queues;  // empty: all
  // A timestamp may have to come from the disk. The walk waits briefly for a few of them. Others
  // are read in the background, and stay unknown until a later walk.
  bool with_timestamps = false;
  AgeLimits limits;  // for FoundAges::backlogs
};

struct FoundAges {
  std::vector<QueueAges> queues;     // those with a known value
  std::vector<OldBacklog> backlogs;  // without their names
};

void walk_ages(const cluster::Lanes& lanes, AgeRequest request,
               std::function<void(FoundAges)> done);

}  // namespace warren::inspect
