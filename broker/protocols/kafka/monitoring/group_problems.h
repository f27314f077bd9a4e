// The problems of Kafka's groups: those that are behind, and those that keep rebalancing. Pure: any
// thread.
#pragma once

#include <span>
#include <vector>

#include "broker/base/clock.h"
#include "broker/inspect/problems.h"
#include "broker/protocols/kafka/monitoring/group_lag.h"

namespace warren::kafka {

// A `limit` of 0 means never.
bool keeps_rebalancing(const GroupDescription& group, Milliseconds limit);

// All of them are warnings. Only the ten worst of each kind are named.
std::vector<inspect::Problem> group_problems(std::span<const GroupSummary* const> groups,
                                             Milliseconds rebalancing_limit);

}  // namespace warren::kafka
