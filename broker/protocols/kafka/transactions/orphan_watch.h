// Finds the transactions that have been open for a while in a Raft group's streams and consumer
// groups, so that an OrphanResolver can check them. It does nothing while none is open. Owned by a
// QueueLeader; pure. docs/internals/decisions/0070-transactions-in-backups.md.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "broker/protocols/kafka/transactions/transaction_command.h"
#include "broker/queue_group/parts/replicated_part.h"

namespace warren::kafka {

struct PossibleOrphan {
  GroupId coordinator;
  std::int16_t epoch = 0;
  std::vector<QueueId> streams{};  // these two have it open
  std::vector<GroupKey> groups{};
};

// Reported to the worker of transaction_part_id, repeatedly while they are open.
using PossibleOrphans = std::map<TransactionNumber, PossibleOrphan>;

// The result passes all calls on to `leader`.
std::unique_ptr<queue_group::PartLeader> with_orphan_watch(
    std::unique_ptr<queue_group::PartLeader> leader, const queue_group::LedGroup& group,
    queue::StampClock clock);

}  // namespace warren::kafka
