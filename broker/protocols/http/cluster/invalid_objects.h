// Finds stored definitions that a delivery, an export or a restore cannot reproduce exactly.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <vector>

#include "broker/inspect/problems.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/request.h"

namespace warren::http {

// Only administrators get these findings, because they name users and the objects of all vhosts.
boost::asio::awaitable<void> add_invalid_objects(Context& context, const Request& request,
                                                 std::vector<inspect::Problem>& problems);

}  // namespace warren::http
