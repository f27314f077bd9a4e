// TransactionWatch: reports the transactions that their coordinator has not finished in time, or
// whose coordinator's session has ended, so that the leader's node finishes them. Owned by a
// QueueLeader; pure: time is an argument. docs/internals/decisions/0026-atomic-transactions.md.
#pragma once

#include <algorithm>
#include <cstdint>

#include "broker/queue/stamp_clock.h"
#include "broker/queue/transactions/transaction_table.h"
#include "broker/queue_group/leader/leader_config.h"

namespace warren::queue_group {

class TransactionWatch {
 public:
  explicit TransactionWatch(const LedGroup& group) : group_(group) {}

  BootTime next_deadline() const {
    if (group_.machine().transactions().records().empty()) return never;
    return has_orphans() ? std::min(next_check_, next_orphan_check_) : next_check_;
  }

  void turn(const queue::StampClock& clock, BootTime now) {
    if (now < next_deadline()) return;
    const Milliseconds timeout = group_.config.transaction_timeout;
    next_check_ = now + timeout / checks_per_timeout;
    if (has_orphans()) next_orphan_check_ = now + timeout / orphan_checks_per_timeout;
    for (const auto& [id, record] : group_.machine().transactions().records())
      if (group_.state.ledger().ended(id.session) ||
          (!may_be_skipped(record) &&
           record.applied.next(timeout_ms(record.step)) <= clock.stamp(now)))
        group_.tell(TransactionOverdue{record.step});
  }

 private:
  static constexpr int checks_per_timeout = 5, orphan_checks_per_timeout = 25;
  // A tx.commit is not rolled back sooner than a publish would time out.
  static constexpr std::uint64_t timeouts_per_tx_commit = 3;

  // The primary keeps no decision for a local group that the coordinator did not wait for, and
  // would answer that the transaction was aborted. The coordinator's session brings the true
  // result.
  bool may_be_skipped(const queue::TransactionTable::Record& record) const {
    return is_local(group_.id) && record.step.action == queue::TransactionAction::prepare &&
           (record.step.skips_unreachable || record.work.settles.empty());
  }

  std::uint64_t timeout_ms(const queue::TransactionStep& step) const {
    const auto timeout = static_cast<std::uint64_t>(group_.config.transaction_timeout.count());
    const bool waits = step.allows_partial && step.action == queue::TransactionAction::prepare;
    return waits ? timeout * timeouts_per_tx_commit : timeout;
  }

  // Whether a record belongs to a session that has ended. It visits one record of each session.
  bool has_orphans() const {
    const auto& records = group_.machine().transactions().records();
    for (auto at = records.begin(); at != records.end();
         at = records.upper_bound({at->first.session, UINT64_MAX, UINT64_MAX}))
      if (group_.state.ledger().ended(at->first.session)) return true;
    return false;
  }

  const LedGroup& group_;
  BootTime next_check_{0}, next_orphan_check_{0};
};

}  // namespace warren::queue_group
