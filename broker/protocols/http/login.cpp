#include "broker/protocols/http/login.h"

#include <string>
#include <string_view>
#include <utility>

#include "broker/auth/http_basic.h"
#include "broker/config/values.h"
#include "broker/protocols/http/api_state.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/web/browser_rules.h"
#include "broker/runtime/system_clock.h"

namespace warren::http {

namespace {

using boost::asio::awaitable;

// A token is the password of the empty user name.
std::optional<auth::Credentials> header_credentials(std::string_view authorization) {
  constexpr std::string_view bearer = "bearer ";
  if (config::lower(authorization.substr(0, bearer.size())) != bearer)
    return auth::parse_basic(authorization);
  return auth::Credentials{"", std::string(config::trim(authorization.substr(bearer.size())))};
}

// A node that has just restarted must not sign its pages out before it has caught up. Without a
// quorum it never catches up, and must eventually offer to sign in.
bool may_lack_sessions(const Context& context) {
  constexpr std::uint64_t catch_up_ms = 15000;
  return !context.catalog() ||
         (!context.service() && context.inspector.own_status().self.uptime_ms < catch_up_ms);
}

awaitable<LoginResult> resume_session(const Context& context, const Request& request) {
  if (const std::optional<Session> session = find_session(context, request)) {
    LoginResult user =
        co_await log_in_with(context, session->credentials, request.connection, Counted::no);
    if (user) {
      user->expires_at_ms = session->expires_at_ms;
      co_return user;
    }
  } else if (may_lack_sessions(context)) {
    co_return std::unexpected(
        error_response(503, "service_unavailable", "this node is still starting"));
  }
  co_return std::unexpected(
      error_response(401, "session_ended", "there is no session, or it has ended: sign in"));
}

}  // namespace

awaitable<Result<auth::Identity>> verify_credentials(const Context& context,
                                                     auth::Credentials credentials,
                                                     net::ConnectionInfo connection) {
  return await_done<auth::Identity>(
      std::bind_front(context.authenticate, std::move(credentials), std::move(connection)));
}

awaitable<LoginResult> log_in_with(const Context& context, auth::Credentials credentials,
                                   net::ConnectionInfo connection, Counted counted) {
  Result<auth::Identity> user =
      co_await verify_credentials(context, std::move(credentials), std::move(connection));
  if (counted == Counted::yes) context.count_login(user.has_value());
  if (!user) co_return std::unexpected(not_authorised("Login failed"));
  for (const char* tag : {"administrator", "monitoring", "policymaker", "management"})
    if (user->has_tag(tag)) co_return *std::move(user);
  co_return std::unexpected(not_authorised("Not management user"));
}

awaitable<LoginResult> log_in(const Context& context, const Request& request, Counted counted) {
  if (uses_session(request)) co_return co_await resume_session(context, request);
  const auto credentials = header_credentials(request.authorization);
  if (!credentials) co_return std::unexpected(not_authorised("Login failed"));
  co_return co_await log_in_with(context, *credentials, request.connection, counted);
}

std::optional<Session> find_session(const Context& context, const Request& request) {
  if (const auto catalog = context.catalog())
    for (const SessionCookie& cookie : session_cookies(request))
      if (auto session = context.state->sessions.find(*catalog, cookie.key, runtime::wall_ms_now()))
        return session;
  return std::nullopt;
}

}  // namespace warren::http
