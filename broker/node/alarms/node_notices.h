// Finds the mistakes in this node's files that both `warrenctl diagnose` and `security_check`
// report. Pure: any thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/cluster/membership/node_status.h"
#include "broker/config/settings.h"
#include "broker/inspect/listings.h"
#include "broker/inspect/survey.h"
#include "broker/metrics/cleaner_meter.h"
#include "broker/metrics/publish_rates.h"
#include "broker/runtime/limits/growing_watermark.h"
#include "broker/service/memory/restrictions.h"

namespace warren {

std::vector<inspect::NodeNotice> find_notices(const config::Settings& settings,
                                              const std::vector<inspect::RevocationList>& lists);

// Adds a notice if the cleaner is stuck. Only `warrenctl diagnose` reports it.
std::vector<inspect::NodeNotice> with_cleaner_notice(std::vector<inspect::NodeNotice> notices,
                                                     const config::Settings& settings,
                                                     const metrics::CleanerReading& cleaner);

// Adds a notice for each bad link. Only `warrenctl diagnose` reports them.
std::vector<inspect::NodeNotice> with_link_notices(std::vector<inspect::NodeNotice> notices,
                                                   const config::Settings& settings,
                                                   const cluster::NodeStatus& status);

// One notice for each rate limit for which publishers on this node have just waited.
std::vector<inspect::NodeNotice> rate_notices(const std::string& node,
                                              const metrics::PublishRates& rates);

// A notice if the index is large for the highest watermark that the node can have.
std::vector<inspect::NodeNotice> index_notices(const std::string& node,
                                               const runtime::GrowingWatermark& watermark,
                                               std::uint64_t index_bytes);

// One notice for each restriction, which must have been made from these holdings.
std::vector<inspect::NodeNotice> restriction_notices(const std::string& node,
                                                     const service::Holdings& holdings,
                                                     const service::Restrictions& restrictions);

}  // namespace warren
