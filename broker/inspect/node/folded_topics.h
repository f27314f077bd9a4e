// Lists a super stream that is a topic as one queue: see QueueChoice::folds_topics. Until the rows
// are built, one of its streams stands for it. Pure: any thread.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "broker/catalog/topics/topic_directory.h"
#include "broker/inspect/listings.h"
#include "broker/inspect/log/log_state.h"

namespace warren::inspect {

using CatalogQueues = std::vector<const catalog::QueueInfo*>;

// Returns nothing unless the queue is a partition of a super stream.
std::optional<catalog::Topic> folded_topic_of(const catalog::Snapshot& catalog,
                                              const catalog::QueueInfo& queue);
// The queue itself, or all streams of its topic.
CatalogQueues unfolded(const catalog::Snapshot& catalog, const catalog::QueueInfo& queue);
// Keeps one stream of each topic. REQUIRES: the queues are of one vhost.
CatalogQueues folded(const catalog::Snapshot& catalog,
                     std::span<const catalog::QueueInfo* const> queues);
// REQUIRES: the rows of a topic's streams are adjacent.
std::vector<Queue> folded_rows(const catalog::Snapshot& catalog, std::vector<Queue> rows);
bool may_count_a_client_twice(const Queue& folded_row);
// Sets the consumers of such rows to the number of connections that read any partition.
void count_clients_once(const catalog::Snapshot& catalog, std::span<const LogReader> readers,
                        std::span<Queue> rows);

}  // namespace warren::inspect
