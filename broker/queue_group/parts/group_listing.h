// Lists a group for a backup, page by page: its messages, or the state of its replicated parts. Any
// replica can continue a listing. Pure.
#pragma once

#include <cstddef>
#include <cstdint>

#include "broker/queue/backup/index_listing.h"
#include "broker/queue_group/queue_state.h"

namespace warren::queue_group {

// The arguments are those of queue::list_index().
queue::IndexPage list_group(const QueueState& state, const queue::BackupRead& read,
                            std::int64_t wall_ahead_ms, std::size_t limit,
                            const Standstills& standstills = no_standstills);

}  // namespace warren::queue_group
