// Connects the cleaner of compacted topics with the node's settings, alarms and metrics.
#pragma once

#include "broker/config/settings.h"
#include "broker/node/health.h"
#include "broker/service/log/cleaner/cleaner_config.h"

namespace warren {

// `health` must outlive the cleaner.
service::CleanerConfig cleaner_config(const config::Settings& settings, const Health& health);

}  // namespace warren
