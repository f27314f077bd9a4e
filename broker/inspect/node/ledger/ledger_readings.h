// Reads the ledgers of the groups that a lane leads, on that lane's reactor, and adds up what all
// lanes have reported, on any thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "broker/catalog/snapshot.h"
#include "broker/cluster/lane/lane.h"
#include "broker/inspect/ledger/ledger_row.h"
#include "broker/inspect/node/queries.h"
#include "broker/queue/ledger/ledger.h"
#include "broker/queue/state/queue_record.h"

namespace warren::inspect {

// `record` is the leader's, and null if the queue has never been used.
LedgerRow ledger_row_of(const catalog::Snapshot& catalog, const queue::QueueRecord* record);

// Has a row for each group that the lane leads.
std::vector<EndedInGroup> ended_in_led_groups(cluster::Lane& lane);

// Returns nothing if the sums would be incomplete, as while a queue group has no leader.
std::optional<std::map<queue::VhostKey, std::uint64_t>> ended_by_vhost(
    const catalog::Snapshot& catalog, std::span<const FlowRow> rows);

}  // namespace warren::inspect
