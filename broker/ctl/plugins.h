// The plugins of RabbitMQ whose work is built in. Pure.
#pragma once

#include <boost/json/value.hpp>

namespace warren::ctl {

// The names of those at work on a node, by its GET /api/warren/status.
boost::json::array active_plugins(const boost::json::value& status);

}  // namespace warren::ctl
