// PartDefinition: everything that a node needs to host a replicated part. PartWorker: does the work
// that the part's leaders on one reactor report. Owned by a ReactorEventSink; lives on its reactor.
// docs/internals/design.md, "Replicated parts".
#pragma once

#include <any>
#include <memory>

#include "broker/queue_group/parts/part_type.h"
#include "broker/runtime/scheduler.h"
#include "broker/service/backend/definitions.h"
#include "broker/service/backend/groups.h"

namespace warren::service {

class Interceptor;
class Log;

class PartWorker {
 public:
  // These belong to the worker's reactor, and outlive it.
  struct Ports {
    runtime::Scheduler& reactor;
    Groups& groups;
    Definitions& definitions;
    Interceptor& interceptor;  // for messages that the worker publishes
    Log& log;
  };

  virtual ~PartWorker() = default;
  // See queue_group::PartWorkDue. Called within the group's turn.
  virtual void take(GroupId source, std::any work) = 0;
  // For work that a node does once: only the workers on the catalog's reactor get these calls.
  virtual void on_node_catalog(const catalog::Snapshot& /*catalog*/) {}
  virtual void on_node_stop() {}
};

struct PartDefinition {
  queue_group::PartType type;
  // Null if the part's leaders report no work.
  std::unique_ptr<PartWorker> (*make_worker)(const PartWorker::Ports& ports) = nullptr;
};

}  // namespace warren::service
