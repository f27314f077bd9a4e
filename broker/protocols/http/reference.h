// The HTML pages at / and at /api/, which lists all routes. Pure.
#pragma once

#include <string_view>

#include "broker/protocols/http/request.h"

namespace warren::http {

Response reference_page();

// The response at "/" to methods other than GET and HEAD, and in a program without the web UI.
// `prefix` is the API's path prefix.
Response root_page(std::string_view method, std::string_view prefix);

}  // namespace warren::http
