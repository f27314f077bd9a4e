// GET /api/: the addresses of this API as a page, made from the tables of routes. Pure.
#pragma once

#include "broker/protocols/http/request.h"

namespace warren::http {

Response reference_page();

}  // namespace warren::http
