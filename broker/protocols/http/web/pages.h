// Answers the requests outside /api, with the files of the web UI. They need no login. Pure: any
// thread.
#pragma once

#include <string_view>

#include "broker/config/settings.h"
#include "broker/protocols/http/request.h"

namespace warren::http {

// `target` is the request's path and query. Every file is served both at the root and below
// `prefix`, because a proxy may or may not strip the prefix.
Response web_page(const Request& request, std::string_view target, std::string_view prefix,
                  const config::Settings& settings);

}  // namespace warren::http
