// HashWeightGate: refuses a consistent-hash binding if the rings of all such exchanges would take
// more than half of this node's memory. A few small commands could otherwise end every node.
// Owned by the Backend; runs on the catalog's reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>

#include "broker/base/done.h"
#include "broker/base/result.h"
#include "broker/catalog/commands/command.h"
#include "broker/cluster/membership/member.h"
#include "broker/cluster/membership/node_status.h"
#include "broker/runtime/scheduler.h"

namespace warren::service {

class HashWeightGate {
 public:
  HashWeightGate(cluster::Member& member, const cluster::NodeStatus& node_status,
                 runtime::Scheduler& reactor)
      : member_(member), node_status_(node_status), reactor_(reactor) {}

  // Passes all commands to Member::define() in their order, except those that it refuses with 506.
  void define(catalog::Command command, Done<catalog::Outcome> done);

 private:
  void pass_waiting();
  Result<void> renew_allowance(const catalog::Bind& bind, std::uint64_t weight);

  cluster::Member& member_;
  const cluster::NodeStatus& node_status_;
  runtime::Scheduler& reactor_;
  std::deque<std::pair<catalog::Command, Done<catalog::Outcome>>> waiting_;
  std::uint64_t allowance_ = 0;  // the weight that may pass before the next count
  std::size_t binds_in_flight_ = 0;
};

}  // namespace warren::service
