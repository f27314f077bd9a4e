// TransactionWatch: the leader's part of Kafka's transaction coordinator. It reports missing
// markers and what has expired, and answers queries. All deadlines are in the group's replicated
// time, so a new leader keeps them. Owned by a QueueLeader; pure: time is an argument.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "broker/protocols/kafka/transactions/transaction_table.h"
#include "broker/queue/stamp_clock.h"
#include "broker/queue_group/parts/part_leader.h"
#include "broker/raft_group/wall_offset.h"

namespace warren::kafka {

// Due work, which a TransactionWatch reports to its reactor's worker until it is done.
struct TransactionWorkDue {
  std::vector<TransactionalId> unmarked;
  std::vector<TransactionCommand> commands;
};

class TransactionWatch final : public queue_group::PartLeader {
 public:
  static constexpr Milliseconds longest_wait{1'500};
  static constexpr Milliseconds repeat_after{500};
  static constexpr Milliseconds sweep_period{60'000};

  struct Ports {
    std::function<void(TransactionWorkDue)> report;
    std::function<raft_group::WallOffset()> wall_offset;
  };

  // `table` must outlive it.
  TransactionWatch(const TransactionTable& table, queue::StampClock clock, Ports ports);

  void on_applied(const queue_group::PartChanges& changes) override;
  void turn(const catalog::Snapshot& catalog, BootTime now) override;
  BootTime next_deadline() const override;
  bool take_query(SessionId sender, const queue_group::PartQuery& query,
                  const queue_group::PartAnswer& answer, BootTime now) override;

 private:
  // Exists for each unfinished transaction.
  struct Watched {
    BootTime due = never;
    TransactionNumber reported, marked;
  };
  struct Waiting {
    std::uint64_t slot = 0;
    bool to_commit = false;
    queue_group::PartAnswer answer;
    BootTime deadline;
  };

  void check(std::uint64_t slot, BootTime now, TransactionWorkDue& work);
  void sweep(const catalog::Snapshot& catalog, BootTime now, TransactionWorkDue& work);
  void answer_waiting(std::uint64_t number, BootTime now);
  // For TransactionTable::header_slot, it tries all.
  void answer_waiting_for(std::uint64_t slot, BootTime now);
  bool awaits_markers(std::uint64_t slot) const;
  std::uint64_t slot_of(const TransactionKey& key) const;
  TransactionPage list(const transaction_query::List& query, Stamp now) const;

  const TransactionTable& table_;
  const queue::StampClock clock_;
  const Ports ports_;
  queue_group::PartChanges changes_;
  std::map<std::uint64_t, Watched> watched_;  // by slot
  std::set<std::pair<BootTime, std::uint64_t>> by_due_;
  std::map<std::uint64_t, Waiting> waiting_;  // in the order of their deadlines
  std::set<std::pair<std::uint64_t, std::uint64_t>> waiting_by_slot_;
  std::uint64_t last_waiting_ = 0;
  BootTime sweep_due_;
  std::uint64_t sweep_from_ = 0;
};

}  // namespace warren::kafka
