// SizeWalk: one count of every queue that a lane leads, a slice at a time. It reads the leaders'
// books in their own order and never the catalog, which would take five times as long. On the
// lane's reactor.
#pragma once

#include <vector>

#include "broker/cluster/lane.h"
#include "broker/inspect/node/questions.h"

namespace warren {

class SizeWalk {
 public:
  SizeWalk(cluster::Lane& lane, inspect::Measure measure);

  // Of all vhosts, and hidden queues too.
  std::vector<SizeRow> next();
  bool is_done() const { return groups_.empty(); }

 private:
  cluster::Lane* lane_;
  inspect::Measure measure_;
  std::vector<GroupId> groups_;  // the last is being walked
  QueueId after_;
};

}  // namespace warren
