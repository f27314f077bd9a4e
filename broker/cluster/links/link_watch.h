// LinkWatch: exchanges reports with the other nodes while one of them is missing, and passes the
// verdicts of its LinkTable to the lanes and to the node's status. It sends nothing while all links
// work. Lives on the catalog's lane.
#pragma once

#include "broker/cluster/lane/lanes.h"
#include "broker/cluster/links/link_table.h"
#include "broker/runtime/timer.h"

namespace warren::cluster {

class LinkWatch {
 public:
  // All references must outlive the LinkWatch.
  LinkWatch(NodeId self, const Lanes& lanes, peers::Wire& wire, NodeStatus& node_status);

  void start();
  void stop() { timer_.cancel(); }

 private:
  runtime::Scheduler& reactor() const { return lanes_.of(catalog_group_id).reactor(); }
  LinkTable::Sample take_sample() const;
  void check_lateness();
  void tick();
  void on_report(LinkReport report);
  void publish();

  const NodeId self_;
  const Lanes& lanes_;
  peers::Wire& wire_;
  NodeStatus& node_status_;
  runtime::Timer timer_;
  BootTime tick_due_ = never;
  LinkTable table_;
  LinkRanks ranks_;  // as the lanes have them
};

}  // namespace warren::cluster
