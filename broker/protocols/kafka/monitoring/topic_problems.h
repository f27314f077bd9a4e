// Finds the topics that have lost a partition's stream, its binding, or their exchange. Pure: any
// thread.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "broker/catalog/snapshot.h"
#include "broker/inspect/problems.h"

namespace warren::kafka {

// Only ten are named. There are none unless some node has Kafka enabled.
std::vector<inspect::Problem> topic_problems(
    const catalog::Snapshot& catalog, const std::function<bool(const std::string&)>& sees_vhost);

}  // namespace warren::kafka
