// Hides secrets in JSON, such as the value of a shovel's parameter. Pure: any thread.
#pragma once

#include <boost/json/value.hpp>

namespace warren::json_util {

// Hides the secrets in URIs, and the values of members whose names say that they are secret.
boost::json::value without_secrets(boost::json::value value);

}  // namespace warren::json_util
