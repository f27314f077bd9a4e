// The import of a definitions file, for POST /api/definitions and for a node that starts.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/json/object.hpp>
#include <expected>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "broker/protocols/http/definitions.h"
#include "broker/protocols/http/request.h"

namespace warren::http {

// The error says what is wrong, and where. Pure.
std::expected<boost::json::object, std::string> parse_definitions(std::string_view text);

// Of the files, what does not outlive a node or its last user: the transient and auto-delete queues
// and exchanges, with their bindings. Pure. REQUIRES: they are from parse_definitions.
boost::json::object passing_part(std::span<const boost::json::object* const> files);

// Who imports what the node's settings name.
Request node_itself();

// 204, or the status of the first entry that was refused, with the names and reasons of all; the
// others are imported. Queues and exchanges that are there stay as they are, and nothing is taken
// away, so the whole can be tried again. `asker` says who imports, and names the vhost of a file
// that has none. On the server's reactor. REQUIRES: `file` is from parse_definitions.
boost::asio::awaitable<Response> import_definitions(
    Definitions& definitions, Request asker, std::shared_ptr<const boost::json::object> file);

}  // namespace warren::http
