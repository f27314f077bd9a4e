// /api/connections and /api/stream/connections: list and close client connections.
#pragma once

#include <boost/json/object.hpp>
#include <string>

namespace warren::http {

// {"name", "peer_host", "peer_port"} of the connection with that name.
boost::json::object peer_json(const std::string& connection);

}  // namespace warren::http
