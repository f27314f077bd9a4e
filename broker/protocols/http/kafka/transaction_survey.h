// Finds the problems of Kafka's transactions for the diagnosis. The server's reactor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <vector>

#include "broker/inspect/problems.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/request.h"

namespace warren::http {

// Only warnings, and only about the vhosts that the user may look into. A Raft group whose leader
// does not answer within a second is left out.
boost::asio::awaitable<std::vector<inspect::Problem>> kafka_transaction_problems(
    Context& context, const Request& request);

}  // namespace warren::http
