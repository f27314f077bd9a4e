// --dry-run of the commands that set and clear policies.
#pragma once

#include <boost/json/object.hpp>
#include <string_view>

#include "broker/ctl/options.h"

namespace warren::ctl {

// Prints what the command would do, and returns the exit code. `resource` is "policies" or
// "operator-policies". `policy` is the body of the PUT, or null for a deletion.
int preview_policy(const Options& options, std::string_view resource,
                   const boost::json::object* policy);

}  // namespace warren::ctl
