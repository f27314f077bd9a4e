// Finds the mistakes in this node's files that both `warrenctl diagnose` and `security_check`
// report. Pure: any thread.
#pragma once

#include <vector>

#include "broker/catalog/snapshot.h"
#include "broker/config/settings.h"
#include "broker/inspect/listings.h"
#include "broker/inspect/survey.h"
#include "broker/metrics/cleaner_meter.h"
#include "broker/node/cluster_defaults.h"

namespace warren {

std::vector<inspect::NodeNotice> find_notices(const config::Settings& settings,
                                              const std::vector<inspect::RevocationList>& lists);

// The legacy defaults that have an effect. Only `warrenctl diagnose` reports them.
std::vector<inspect::NodeNotice> find_legacy_notices(
    const config::Settings& settings, const LegacyDefaults& legacy,
    const catalog::Snapshot& catalog, const std::vector<const config::Plugin*>& enabled_plugins);

// Adds a notice if the cleaner is stuck. Only `warrenctl diagnose` reports it.
std::vector<inspect::NodeNotice> with_cleaner_notice(std::vector<inspect::NodeNotice> notices,
                                                     const config::Settings& settings,
                                                     const metrics::CleanerReading& cleaner);

}  // namespace warren
