// Finds the mistakes in this node's files that both `warrenctl diagnose` and `security_check`
// report. Pure: any thread.
#pragma once

#include <vector>

#include "broker/config/settings.h"
#include "broker/inspect/listings.h"
#include "broker/inspect/survey.h"

namespace warren {

std::vector<inspect::NodeNotice> find_notices(const config::Settings& settings,
                                              const std::vector<inspect::RevocationList>& lists);

}  // namespace warren
