// TransactionWatch: reports the transactions that their coordinator has not finished in time, so
// that the leader's node finishes them. Owned by a QueueLeader; pure: time is an argument.
// docs/internals/decisions/0026-atomic-transactions.md.
#pragma once

#include "broker/queue/stamp_clock.h"
#include "broker/queue_group/leader/leader_config.h"

namespace warren::queue_group {

class TransactionWatch {
 public:
  explicit TransactionWatch(const LedGroup& group) : group_(group) {}

  BootTime next_deadline() const {
    return group_.machine().transactions().records().empty() ? never : next_check_;
  }

  void turn(const queue::StampClock& clock, BootTime now) {
    if (now < next_deadline()) return;
    const Milliseconds timeout = group_.config.transaction_timeout;
    next_check_ = now + timeout / checks_per_timeout;
    for (const auto& [id, record] : group_.machine().transactions().records())
      if (record.applied.next(static_cast<std::uint64_t>(timeout.count())) <= clock.stamp(now))
        group_.tell(TransactionOverdue{record.step});
  }

 private:
  static constexpr int checks_per_timeout = 5;

  const LedGroup& group_;
  BootTime next_check_{0};
};

}  // namespace warren::queue_group
