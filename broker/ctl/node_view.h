// What a node says of itself and of its cluster, in the shapes that RabbitMQ's tools print.
#pragma once

#include <boost/json/array.hpp>
#include <string>

#include "broker/ctl/progress.h"

namespace warren::ctl {

// Of GET /api/warren/status or /api/overview. Each has "interface" and "purpose" too.
boost::json::array listeners_of(const boost::json::value& status);
// Those that are open now. The error is an exit code, and was printed.
Answer open_listeners(const Options& options);
std::string listener_line(const boost::json::value& listener);

// Of the rows of GET /api/nodes: {"type", "resource", "node"}.
boost::json::array alarms_of(const boost::json::array& nodes);
std::string alarm_line(const boost::json::value& alarm);

// One for each of the rows, without a line end at the last.
std::string lines_of(const boost::json::array& rows,
                     std::string (*line)(const boost::json::value& row));

}  // namespace warren::ctl
