// Submits a command to the catalog and turns its outcome into a response. The server's reactor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <optional>
#include <string>
#include <utility>

#include "broker/base/result.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/request.h"

namespace warren::http {

// 404, 503 if no leader was found in time, or 400.
Response refusal(const Error& error);

// 201 if the command created something, otherwise 204. Errors as in refusal(). The audit log names
// the user and address of `request`.
boost::asio::awaitable<Response> answer_change(Context& context, const Request& request,
                                               catalog::Command command);

// 204 once the Done<void> that `start` receives reports success.
boost::asio::awaitable<Response> answer_when_done(auto start) {
  const Result<void> done = co_await await_done<void>(std::move(start));
  co_return done ? Response{204, nullptr} : refusal(done.error());
}

// 400, as in RabbitMQ, if a change names a user that does not exist.
std::optional<Response> unknown_user(const Context& context, const std::string& name);

}  // namespace warren::http
