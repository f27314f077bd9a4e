// From a queue's definition in the catalog to what its group must know of it. Pure: any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/catalog/policy/policy_book.h"
#include "broker/queue/settings.h"

namespace warren::catalog {

bool is_single_active(const Arguments& arguments);
// The arguments were checked when the queue was declared; what is no value is no limit.
// Those of the policies that hold for it are among them.
queue::Settings queue_settings(const QueueInfo& info, const PolicyBook& policies);

// True for a partition with cleanup.policy=compact alone. It has no retention.
bool keeps_every_key(const QueueInfo& info);
// The size from which such a partition accepts only tombstones. Its leader enforces this, so it is
// not among the replicated settings.
std::optional<std::uint64_t> compacted_topic_limit(const QueueInfo& info,
                                                   const PolicyBook& policies);
inline constexpr std::string_view compacted_limit_reason =
    "the compacted partition has reached the max-length-bytes of its operator policy; wait for the "
    "cleaner, raise the limit, or delete keys with batches of only tombstones, which count until "
    "delete.retention.ms has passed";

}  // namespace warren::catalog
