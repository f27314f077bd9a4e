// LedgerChecker: the ledger of every queue balances after each entry, on every replica and in local
// groups. After the drain, it agrees with what clients and the other checkers have counted.
#pragma once

#include <cstdint>

#include "broker/queue/state/machine.h"
#include "tests/simulation/world.h"

namespace warren::simulation {

// Distinct messages of one queue, counted without its ledger.
struct CountedMessages {
  std::uint64_t confirmed = 0;  // to their publishers
  std::uint64_t settled = 0;    // delivered, and then acknowledged or discarded by their consumers
  std::uint64_t acknowledged = 0;  // of these, their consumers know that the ack is committed
  std::uint64_t dropped = 0;       // by the queue, or deleted by an operator
};

class LedgerChecker {
 public:
  explicit LedgerChecker(World& world) : world_(world) {}

  void on_state(const queue::Machine& machine);
  void compare(const queue::QueueRecord& record, const CountedMessages& counted);

 private:
  World& world_;
};

}  // namespace warren::simulation
