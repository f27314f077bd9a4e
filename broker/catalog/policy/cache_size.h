// The queue argument x-cache-size. Below feature level 6, a deduplicating queue without it
// remembers 10,000 keys. From that level on, a key ends with its message unless the queue has
// x-cache-size or x-cache-ttl, so the step to that level gives the argument to the queues that need
// it. Pure.
#pragma once

#include "broker/catalog/definitions.h"
#include "broker/catalog/levels.h"
#include "broker/catalog/tables.h"

namespace warren::catalog {

// `level` is that of the catalog that has the queue.
bool keys_end_with_messages(const QueueInfo& queue, Level level);

// Call it when the catalog reaches level 6.
void add_default_cache_sizes(Tables& tables);

// Returns the arguments of a declare, with the queue's own x-cache-size if they differ from it only
// by stating or omitting the default. Below level 6 they are unchanged.
Arguments with_equivalent_cache_size(const QueueInfo& current, Arguments received, Level level);

}  // namespace warren::catalog
