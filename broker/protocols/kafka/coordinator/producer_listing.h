// Asks the leader of a Raft group for the producers of its streams. Call it on the context's
// reactor; `done` runs there, never within the call.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "broker/log/transactions/transaction_payloads.h"
#include "broker/service/reactor_context.h"

namespace warren::kafka {

using ListedProducers = std::optional<std::vector<log::ListedProducer>>;

// Reads all pages. `done` gets nothing if one has not arrived within `limit`.
// REQUIRES: the cluster has catalog::stream_transactions_level.
void read_producers(service::ReactorContext& context, GroupId group, log::ProducerQuery query,
                    Milliseconds limit, std::function<void(ListedProducers)> done);

}  // namespace warren::kafka
