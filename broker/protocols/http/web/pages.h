// Answers the requests outside /api, with the files of the web UI. They need no login. Any
// thread.
#pragma once

#include <string_view>

#include "broker/protocols/http/context.h"
#include "broker/protocols/http/request.h"

namespace warren::http {

// `target` is the request's path and query. Every file is served both at the root and below
// `prefix`, because a proxy may or may not strip the prefix.
Response web_page(const Request& request, std::string_view target, std::string_view prefix,
                  const Context& context);

}  // namespace warren::http
