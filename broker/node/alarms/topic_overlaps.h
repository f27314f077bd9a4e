// Finds the permissions for one topic that also match the name of another, as `^orders(-\d+)?$`
// matches `orders-2024`. Pure: any thread.
#pragma once

#include <vector>

#include "broker/catalog/snapshot.h"
#include "broker/inspect/security_report.h"

namespace warren {

// Adds at most two findings, which name the first cases.
void check_topic_overlaps(const catalog::Snapshot& catalog,
                          std::vector<inspect::SecurityFinding>& findings);

}  // namespace warren
