// Chooses how a tx.commit is carried out. Pure: any thread.
// docs/internals/decisions/0006-transactions.md.
#pragma once

#include <optional>

#include "broker/catalog/snapshot.h"
#include "broker/service/publish/transaction.h"
#include "broker/service/transactions/commit_result.h"

namespace warren::service {

// The level from which Groups::commit() may be used.
constexpr catalog::Level commit_protocol_level{3};

// Returns the options with which Groups::commit() takes the whole transaction. Returns nothing if
// it is committed in two phases, publishes and then settles: either that is as good, or the commit
// protocol of this feature level would change its result.
std::optional<CommitOptions> atomic_commit_options(const Transaction& transaction,
                                                   const catalog::Snapshot& catalog);

// False if a queue has moved between two bodies that were sent ahead. Their publishes name
// different groups, and only an atomic commit keeps such publishes in order.
bool keeps_order_in_phases(const Transaction& transaction);

}  // namespace warren::service
