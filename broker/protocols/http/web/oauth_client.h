// What the web UI needs to sign in with OAuth 2. The browser runs the code flow, and the broker
// sees only the resulting token. Pure: any thread.
#pragma once

#include <boost/json/object.hpp>
#include <set>
#include <string>

#include "broker/config/settings.h"

namespace warren::http {

// The body of GET /api/auth, which is public.
boost::json::object oauth_client_json(const config::Settings& settings);
// The origins that the browser must be allowed to connect to.
std::set<std::string> oauth_origins(const config::Settings& settings);

}  // namespace warren::http
