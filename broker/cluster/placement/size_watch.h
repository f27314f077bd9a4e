// SizeWatch: reports the sizes of this node's replicas and its free disk space. On the catalog's
// leader it also collects the reports of all nodes, and commits the changes that SizeFilter passes.
// Lives on the catalog's lane.
#pragma once

#include <cstdint>
#include <vector>

#include "broker/cluster/lane/lanes.h"
#include "broker/cluster/membership/member_config.h"
#include "broker/cluster/placement/size_filter.h"
#include "broker/queue/state/machine.h"
#include "broker/runtime/timer.h"

namespace warren::cluster {

// The estimated size of a replica. A body that several queues share counts once for each of them.
std::uint64_t replica_bytes(const queue::Machine& machine);

class SizeWatch {
 public:
  // All references must outlive the SizeWatch.
  SizeWatch(const MemberConfig& config, NodeId self, const Lanes& lanes, peers::Wire& wire);

  void start();
  void stop() { timer_.cancel(); }

 private:
  Lane& lane() const { return lanes_.of(catalog_group_id); }
  void collect();
  void on_samples(const std::vector<SizeSample>& samples);

  const MemberConfig& config_;
  const NodeId self_;
  const Lanes& lanes_;
  peers::Wire& wire_;
  runtime::Timer timer_;
  SizeFilter filter_;
};

}  // namespace warren::cluster
