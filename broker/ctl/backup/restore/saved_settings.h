// The saved settings of streams and topics that exist in the target, so that a partial restore does
// not declare them. Blocking.
#pragma once

#include <boost/json/value.hpp>
#include <string>
#include <vector>

#include "broker/ctl/backup/cluster_api.h"
#include "broker/ctl/backup/restore/restore_plan.h"

namespace warren::ctl::backup {

// Gives its saved settings to each topic that a client has created again, if it has neither
// settings nor records. Call it before records are written, which the default retention could drop.
// `saved` is the backup's definitions. Returns a warning for each setting that differs afterwards.
Checked<std::vector<std::string>> restore_settings(const Options& options,
                                                   const boost::json::value& saved,
                                                   const RestorePlan& plan,
                                                   const Selection& selection);

// `topic` is a row of an export. Returns false also if a stream does not answer.
bool is_empty_topic(const Options& options, const std::string& vhost,
                    const boost::json::value& topic);

}  // namespace warren::ctl::backup
