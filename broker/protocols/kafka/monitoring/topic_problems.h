// Finds the topics that have lost a partition's stream, its binding, or their exchange, and the
// partitions that are full. Pure: any thread.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <vector>

#include "broker/catalog/snapshot.h"
#include "broker/inspect/log/log_state.h"
#include "broker/inspect/problems.h"

namespace warren::kafka {

// Only ten are named. There are none unless some node has Kafka enabled.
std::vector<inspect::Problem> topic_problems(
    const catalog::Snapshot& catalog, const std::function<bool(const std::string&)>& sees_vhost);

// The compacted partitions that have a size limit.
std::vector<QueueId> limited_partitions(const catalog::Snapshot& catalog,
                                        const std::function<bool(const std::string&)>& sees_vhost);
// Only ten are named.
std::vector<inspect::Problem> full_partitions(const catalog::Snapshot& catalog,
                                              std::span<const inspect::LogState> states);

}  // namespace warren::kafka
