// ReadyWatch: after a start it asks the leaders how far this node's replicas are, until each has
// its log and its role, and says so in the log and to the inspector: clients are sent here only
// then (cluster/catch_up.h). Owned by Node; made and stopped on the main thread, works on one
// reactor.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/cluster/catch_up.h"
#include "broker/cluster/snapshot_intakes.h"
#include "broker/inspect/node/node_inspector.h"
#include "broker/runtime/reactor.h"
#include "broker/runtime/timer.h"

namespace warren {

class ReadyWatch : public std::enable_shared_from_this<ReadyWatch> {
 public:
  // What it is given outlives stop(). REQUIRES: the cluster serves.
  static std::shared_ptr<ReadyWatch> start(runtime::Reactor& reactor, NodeInspector& inspector,
                                           const cluster::Standing& standing,
                                           const cluster::SnapshotIntakes& snapshots);
  void stop();

 private:
  ReadyWatch(runtime::Reactor& reactor, NodeInspector& inspector, const cluster::Standing& standing,
             const cluster::SnapshotIntakes& snapshots);
  void look();
  void on_groups(const std::vector<inspect::Group>& groups);
  std::string missing_of(const std::vector<inspect::Group>& groups);

  runtime::Reactor& reactor_;
  NodeInspector& inspector_;
  const cluster::Standing& standing_;
  const cluster::SnapshotIntakes& snapshots_;
  std::unique_ptr<runtime::Timer> timer_;
  const BootTime started_;
  BootTime told_{0};
  cluster::Missed missed_;
  bool asking_ = false;
};

}  // namespace warren
