// Which resource answers a request, and who may ask. Any thread.
#pragma once

#include <boost/asio/awaitable.hpp>

#include "broker/inspect/inspector.h"
#include "broker/protocols/http/definitions.h"
#include "broker/protocols/http/request.h"

namespace warren::http {

// Answers every request: 401 without a login that may do this, 404 for unknown paths, 405 for
// methods that a path does not take. REQUIRES: `inspector` and `definitions` outlive the coroutine.
boost::asio::awaitable<Response> route(inspect::Inspector& inspector, Definitions& definitions,
                                       Request request);

}  // namespace warren::http
