// Finds what uses the most disk space or memory. It asks the nodes only while a problem says that
// one of them is short. Runs on the HTTP API's reactor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <vector>

#include "broker/inspect/problems.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/request.h"

namespace warren::http {

// It names only what the request's user may see. `nodes` are those that the problems were found in.
boost::asio::awaitable<void> explain_shortages(Context& context, const Request& request,
                                               const std::vector<inspect::Node>& nodes,
                                               std::vector<inspect::Problem>& problems);

}  // namespace warren::http
