// Finds the handler for a request, and checks its login and access level. The server's reactor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/json/array.hpp>
#include <string>

#include "broker/inspect/inspector.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/request.h"

namespace warren::http {

// Answers every request: 401 without sufficient access, 404 for an unknown path, 405 for a method
// that the path does not support. REQUIRES: `context` outlives the coroutine.
boost::asio::awaitable<Response> route(Context& context, Request request);
// The same for a request whose `user` is already authenticated.
boost::asio::awaitable<Response> route_as_user(Context& context, Request request);
// The rows of /api/`resource` for the request's user; empty if it is refused. REQUIRES: that
// listing is not streamed.
boost::asio::awaitable<boost::json::array> list_as_user(Context& context, const Request& request,
                                                        std::string resource);

}  // namespace warren::http
