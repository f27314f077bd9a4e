// The problems of the consumer groups of topics. The source is kafka/group_survey.cpp. The server's
// reactor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <vector>

#include "broker/inspect/problems.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/request.h"

namespace warren::http {

// Only warnings, and only about the vhosts that the user may look into. With many offsets, the
// result may be up to ten seconds old.
boost::asio::awaitable<std::vector<inspect::Problem>> topic_group_problems(Context& context,
                                                                           const Request& request);

}  // namespace warren::http
