// ReplayedGroup: the state machine of one group, outside any node.
#pragma once

#include <memory>
#include <vector>

#include "broker/catalog_group/catalog_state.h"
#include "broker/queue_group/queue_state.h"
#include "broker/service/backend/backend.h"
#include "tests/simulation/archive/committed_logs.h"

namespace warren::simulation {

class ReplayedGroup {
 public:
  // The state that the committed log has at `position`. REQUIRES: that entry is committed.
  static Result<ReplayedGroup> of_source(GroupId group, const service::BackendConfig& config,
                                         const CommittedLogs& logs, raft::Index position);
  // The state that a node with this disk has after it has applied its whole log.
  static Result<ReplayedGroup> of_disk(GroupId group, const service::BackendConfig& config,
                                       const GroupDisk& disk);

  const raft_group::GroupState& state() const;
  const catalog::Catalog& catalog() const { return catalog_->catalog(); }  // of the catalog group
  const queue::Machine& machine() const { return queues_->machine(); }     // of a queue group
  // The messages that the applied entries have removed from their queues.
  const std::vector<queue::MessageRef>& settled() const { return applied_.queues.settled; }

 private:
  ReplayedGroup(GroupId group, const service::BackendConfig& config);
  std::unique_ptr<queue_group::QueueState> make_queues() const;
  Result<void> apply(const raft::Entry& entry);

  const service::BackendConfig* config_;
  // One of these is null.
  std::unique_ptr<catalog_group::CatalogState> catalog_;
  std::unique_ptr<queue_group::QueueState> queues_;
  queue_group::QueueApplied applied_{.wants_contents = false};
};

}  // namespace warren::simulation
