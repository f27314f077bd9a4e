// MemoryGuard: keeps the system from killing the node when the memory alarm is not enough. It
// measures the process, and applies the verdicts of runtime::MemoryPressure. It has its own thread,
// because the timers of an overloaded reactor run too late. Owned by ResourceWatch.
#pragma once

#include <filesystem>
#include <memory>
#include <stop_token>
#include <thread>
#include <vector>

#include "broker/base/clock.h"
#include "broker/cluster/membership/node_status.h"
#include "broker/runtime/limits/memory_pressure.h"
#include "broker/service/memory/catalog_growth.h"
#include "broker/service/reactor_contexts.h"

namespace warren {

class MemoryGuard {
 public:
  // It must be destroyed before the reactors stop. The arguments outlive it.
  MemoryGuard(const service::ReactorContexts& contexts, const cluster::NodeStatus& node_status,
              service::CatalogGrowth& catalog_growth);

 private:
  struct Target;

  void run(const std::stop_token& stop);
  // Returns the time until the next check.
  Milliseconds check();
  void measure_catalog();

  const cluster::NodeStatus& node_status_;
  service::CatalogGrowth& catalog_growth_;
  const std::shared_ptr<service::MemoryBudget> budget_;
  const std::filesystem::path socket_file_;
  std::vector<std::shared_ptr<Target>> targets_;
  runtime::MemoryPressure pressure_;
  BootTime limit_read_at_{0}, next_catalog_check_{0};
  CatalogIndex measured_catalog_;
  std::jthread thread_;
};

}  // namespace warren
