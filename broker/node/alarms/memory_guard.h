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
#include "broker/runtime/limits/memory_pressure.h"
#include "broker/service/reactor_contexts.h"

namespace warren {

class MemoryGuard {
 public:
  // It must be destroyed before the reactors stop.
  explicit MemoryGuard(const service::ReactorContexts& contexts);

 private:
  struct Target;

  void run(const std::stop_token& stop);
  // Returns the time until the next check.
  Milliseconds check();

  const std::shared_ptr<service::MemoryBudget> budget_;
  const std::filesystem::path socket_file_;
  std::vector<std::shared_ptr<Target>> targets_;
  runtime::MemoryPressure pressure_;
  BootTime limit_read_at_{0};
  std::jthread thread_;
};

}  // namespace warren
