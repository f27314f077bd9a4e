// /api/warren/rebalance: evens out the nodes' loads, or only shows the plan. The catalog records
// every step, so the cluster completes them even if this node fails. See
// docs/operate/rebalance.md.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <vector>

#include "broker/base/ids.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/request.h"

namespace warren::http {

// Moves no queue, and only the leaders of `groups`. REQUIRES: refuse_layout() has no objection, and
// `request` outlives the coroutine.
boost::asio::awaitable<Response> rebalance_leaders(Context& context, const Request& request,
                                                   std::vector<GroupId> groups);

}  // namespace warren::http
