// Reads what each vhost and each user uses on this node, and asks all nodes for that. Queues are
// read in slices, so that clients are not delayed. Any thread.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/cluster/lane/lanes.h"
#include "broker/cluster/membership/node_status.h"
#include "broker/inspect/inspector.h"
#include "broker/inspect/node/scatter_gather.h"
#include "broker/inspect/usage/usage_rows.h"
#include "broker/metrics/meter.h"
#include "broker/service/reactor_context.h"

namespace warren::inspect {

struct UsageSources {
  const cluster::Lanes& lanes;
  // One for each lane; empty if the node has no front end.
  std::vector<std::shared_ptr<service::ReactorContext>> contexts;
  std::string node;
  bool omits_messages = false;  // the memory of a queue then counts only itself and its keys
};

// `done` runs on a reactor.
void walk_usage(UsageSources sources, metrics::Moments moments,
                std::function<void(NodeUsage)> done);

// `done` runs on the worker. Scope::on_unanswered gets all members that have not reported.
void collect_usage(ScatterGather& gather, const cluster::NodeStatus& status, const Scope& scope,
                   Done<OwnerUsage> done);

}  // namespace warren::inspect
