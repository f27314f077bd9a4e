// Finds the transactions that have held readers back for long. It asks the partitions, so it also
// finds those whose coordinator has no quorum. Call it on the context's reactor; `done` runs there,
// possibly within the call.
#pragma once

#include <functional>
#include <span>
#include <vector>

#include "broker/protocols/kafka/monitoring/transaction_problems.h"
#include "broker/service/reactor_context.h"

namespace warren::kafka {

// The result has each transactional id once, and the oldest first. A `min_age` of 0 means never.
// A Raft group that does not answer within a second is left out.
void find_old_transactions(service::ReactorContext& context, std::span<const GroupId> groups,
                           Milliseconds min_age,
                           std::function<void(std::vector<OldTransaction>)> done);

}  // namespace warren::kafka
