// Authenticates the user of a request. The server's reactor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/protocols/http/context.h"
#include "broker/protocols/http/request.h"
#include "broker/protocols/http/web/session_store.h"

namespace warren::http {

// Error: 401, also for a user whose tags give no access to the HTTP API, or backend_outage().
using LoginResult = std::expected<auth::Identity, Response>;
// Whether a login appears in the node's count of attempts.
enum class Counted : bool { no, yes };

// Reads a Basic or Bearer header. A token is the password of the empty user name.
std::optional<auth::Credentials> header_credentials(std::string_view authorization);

// Whether this node may not know of a valid session yet, and its answer in that case: 503.
bool may_lack_sessions(const Context& context);
Response still_starting();

bool grants_api_access(const std::vector<std::string>& tags);

// 503: no back end has accepted the login, and one of them has failed.
Response backend_outage();

// Error: 403 or 541, whose text is for the log only. The attempt is not counted.
boost::asio::awaitable<Result<auth::Identity>> verify_credentials(const Context& context,
                                                                  auth::Credentials credentials,
                                                                  net::ConnectionInfo connection);

boost::asio::awaitable<LoginResult> log_in_with(const Context& context,
                                                auth::Credentials credentials,
                                                net::ConnectionInfo connection, Counted counted);

// Checks the Authorization header (Basic or Bearer) or the session cookie. A session is counted
// only when it begins. REQUIRES: the arguments outlive the coroutine.
boost::asio::awaitable<LoginResult> log_in(const Context& context, const Request& request,
                                           Counted counted = Counted::yes);

// Does not verify the session's credentials.
std::optional<Session> find_session(const Context& context, const Request& request);

}  // namespace warren::http
