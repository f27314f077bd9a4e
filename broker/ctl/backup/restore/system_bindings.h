// The bindings of a backup that need the event exchange or the log exchange. No definition creates
// these exchanges, so the target may lack them. Blocking: any thread.
#pragma once

#include <boost/json/array.hpp>
#include <string>
#include <vector>

#include "broker/ctl/backup/files.h"

namespace warren::ctl::backup {

bool needs_event_exchange(const boost::json::value& binding);
bool needs_system_exchange(const boost::json::value& binding);

Checked<> enable_event_exchange(const Options& options);
// Removes the bindings whose system exchange the target lacks. Returns a sentence for each.
Checked<std::vector<std::string>> remove_unusable_bindings(const Options& options,
                                                           boost::json::array& bindings);

}  // namespace warren::ctl::backup
