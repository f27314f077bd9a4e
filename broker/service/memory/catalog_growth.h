// Refuses clients' commands that enlarge the catalog while memory is critical. Closing a connection
// would not free their objects. Any thread.
#pragma once

#include "broker/base/result.h"
#include "broker/catalog/commands/command.h"
#include "broker/catalog/snapshot.h"
#include "broker/service/memory/memory_budget.h"

namespace warren::service {

// Existing queues and exchanges may still be declared. Error: 506.
Result<void> check_catalog_growth(const MemoryBudget& memory, const catalog::Snapshot& catalog,
                                  const catalog::Command& command);

}  // namespace warren::service
