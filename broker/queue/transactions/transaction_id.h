// The identity and the steps of an atomic transaction. Pure values: any thread.
// docs/internals/decisions/0026-atomic-transactions.md.
#pragma once

#include <compare>
#include <cstdint>

#include "broker/base/ids.h"

namespace warren::queue {

// Unique in the cluster. The ids of one node are ordered by the start of their commits.
struct TransactionId {
  SessionId session;
  std::uint64_t time = 0;         // on that node's boot clock
  std::uint64_t coordinator = 0;  // the key of one of its reactors
  auto operator<=>(const TransactionId&) const = default;
};

// One group of a transaction is its primary, and the others are its secondaries.
enum class TransactionAction : std::uint8_t {
  begin = 0,    // the publishes and settles up to the batch's next step are that step's work
  prepare = 1,  // a secondary stores its work, or refuses it
  decide = 2,   // the primary applies its work and records the commit, or refuses it
  commit = 3,   // a secondary applies its stored work, if it has any
  abort = 4,    // a secondary rolls it back
  resolve = 5,  // ok if the primary has recorded the commit; otherwise it never will
  forget = 6,   // every secondary has committed, so the primary drops its record
};

// The Outcome::value of a step that is rejected.
enum class TransactionRefusal : std::uint8_t {
  none = 0,
  full = 1,        // a queue rejects a publish
  incomplete = 2,  // a settled message is no longer held, or a publish or a part was lost
  late = 3,        // a resolve came before the decision
  overloaded = 4,  // the group stores too many unfinished transactions
  stale = 5,       // a replicated part has refused its command
};

}  // namespace warren::queue
