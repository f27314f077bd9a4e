// TenantWatch: while a node's memory is close to its watermark, measures what each tenant holds on
// this node, and applies the restrictions for the largest. It does nothing otherwise. Owned by
// ResourceWatch; lives on its reactor. docs/internals/decisions/0072-tenants.md.
#pragma once

#include <cstddef>
#include <memory>

#include "broker/base/clock.h"
#include "broker/cluster/membership/node_status.h"
#include "broker/inspect/inspector.h"
#include "broker/node/health.h"
#include "broker/runtime/scheduler.h"
#include "broker/runtime/timer.h"
#include "broker/service/backend/backend.h"
#include "broker/service/memory/restrictions.h"
#include "broker/service/reactor_contexts.h"

namespace warren {

class TenantWatch : public std::enable_shared_from_this<TenantWatch> {
 public:
  // These outlive the reactors' tasks.
  struct Parts {
    runtime::Scheduler& reactor;
    service::Backend& backend;
    inspect::Inspector& inspector;
    Health& health;
    std::shared_ptr<service::ReactorContexts> contexts;
    const cluster::NodeStatus& node_status;
  };

  explicit TenantWatch(const Parts& parts) : with_(parts), timer_(parts.reactor) {}

  // Stored messages do not count against a tenant while the watermark has grown to cover them.
  void set_short_here(bool is_short, bool is_index_covered);
  // Another node is short. It repeats that every second.
  void on_short_elsewhere();
  void stop();

 private:
  struct Survey;

  void look();
  void count_clients(const std::shared_ptr<Survey>& survey, std::size_t reactor);
  void count_indexes(const std::shared_ptr<Survey>& survey);
  void count_definitions(const std::shared_ptr<Survey>& survey);
  void finish(const std::shared_ptr<Survey>& survey);
  void apply(const service::Holdings& holdings, service::Restrictions restrictions);

  const Parts with_;
  runtime::Timer timer_;
  service::Restrictions restrictions_;
  BootTime short_elsewhere_until_{0}, next_log_{0};
  bool is_short_here_ = false, is_index_covered_ = false, is_active_ = false, is_stopped_ = false;
};

}  // namespace warren
