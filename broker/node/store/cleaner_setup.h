// Connects the cleaner of compacted topics with the node's settings, alarms and diagnosis. Any
// thread.
#pragma once

#include <vector>

#include "broker/config/settings.h"
#include "broker/inspect/survey.h"
#include "broker/node/health.h"
#include "broker/service/log/cleaner/cleaner_config.h"

namespace warren {

// `health` must outlive the cleaner.
service::CleanerConfig cleaner_config(const config::Settings& settings, const Health& health);

// Adds a notice if the cleaner is stuck.
std::vector<inspect::NodeNotice> with_cleaner_notice(std::vector<inspect::NodeNotice> notices,
                                                     const config::Settings& settings,
                                                     const Health& health);

}  // namespace warren
