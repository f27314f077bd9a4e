// JobLease: the right of this node to run jobs at one moment. Without its routing lease the node
// may be considered dead, and another node may be running its jobs. A value: any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "broker/cluster/membership/node_status.h"
#include "broker/jobs/owner.h"

namespace warren {

struct JobLease {
  jobs::Owner self;
  std::uint64_t number = 1;  // changes after each gap
  bool is_drained = false;

  // Read the catalog after this, so that it is at least as new as the lease.
  static std::optional<JobLease> of(const cluster::NodeStatus& status, const std::string& node,
                                    BootTime now) {
    const Incarnation incarnation = status.incarnation.load();
    if (!incarnation || now >= status.routes_until.load()) return std::nullopt;
    return JobLease{{node, incarnation.value}, status.lease_lapses + 1, status.drained};
  }
};

}  // namespace warren
