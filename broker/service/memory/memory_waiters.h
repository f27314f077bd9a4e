// MemoryWaiters: the clients of one reactor that wait for room in a pool of the MemoryBudget, in
// order of arrival. Other reactors free memory without telling this one, so it polls while anybody
// waits. Owned by the ReactorContext; its reactor.
#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include "broker/base/fifo.h"
#include "broker/runtime/timer.h"
#include "broker/service/memory/memory_budget.h"

namespace warren::service {

class MemoryWaiters {
 public:
  // The budget outlives it.
  MemoryWaiters(runtime::Scheduler& reactor, const MemoryBudget& budget)
      : budget_(budget), timer_(reactor) {}

  // The pool has room, and nobody waits for it.
  bool admits(Pool pool) const {
    return waiting_[std::to_underlying(pool)].empty() && budget_.admits(pool);
  }
  // `admitted` runs later, and must charge what it takes before it returns.
  void wait(Pool pool, std::function<void()> admitted);

 private:
  void poll_later(Milliseconds since_overdraft);
  void poll(Milliseconds since_overdraft);
  void admit_next(Pool pool);

  const MemoryBudget& budget_;
  runtime::Timer timer_;
  Milliseconds interval_{0};
  std::array<Fifo<std::function<void()>>, pool_count> waiting_;
};

}  // namespace warren::service
