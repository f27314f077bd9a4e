// Requests to /api/warren/copies, which move the replicas and leaders of Raft groups. `what` is the
// last segment of the path, and `asked` the body. An error is an exit code, and has been printed.
#pragma once

#include <boost/json/object.hpp>
#include <expected>
#include <string>

#include "broker/ctl/format.h"
#include "broker/ctl/options.h"

namespace warren::ctl {

// Adds --vhost-pattern and --queue-pattern to the body.
boost::json::object matching(const Options& options, boost::json::object asked);

// Waits until the groups in the array `numbers` have the desired placement, and returns them.
std::expected<Table, int> await_groups(const Options& options, const std::string& what,
                                       const boost::json::object& asked,
                                       const boost::json::value& numbers);
// Under the names of RabbitMQ's tools, it lists queues instead.
int show_groups(const Options& options, const std::string& what, const Table& groups);

// Sends the request, waits for its groups, and shows them.
int steer(const Options& options, const std::string& what, const boost::json::object& asked);

}  // namespace warren::ctl
