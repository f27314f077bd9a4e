// /api/whoami and /api/auth: the current user, password checks and hashes, and counts of login
// attempts.
#include <algorithm>
#include <array>
#include <boost/asio/awaitable.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <span>
#include <utility>

#include "broker/auth/password.h"
#include "broker/inspect/inspector.h"
#include "broker/json/fields.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/body.h"
#include "broker/protocols/http/catalog_change.h"
#include "broker/protocols/http/cluster/statistics.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/login.h"
#include "broker/protocols/http/messaging/arguments.h"
#include "broker/protocols/http/request.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/http/web/oauth_client.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

awaitable<Response> get_whoami(inspect::Inspector&, Request request) {
  co_return Response{200, json::object{{"name", request.user.name},
                                       {"tags", texts_json(request.user.tags)},
                                       {"is_internal_user", request.user.authorizer == nullptr}}};
}

awaitable<Response> get_auth(Context& context, Request) {
  json::object options = oauth_client_json(context.settings);
  if (context.settings.web.disable_basic_auth) options["oauth_disable_basic_auth"] = true;
  co_return Response{200, std::move(options)};
}

awaitable<Response> get_password_hash(Context&, Request request) {
  co_return Response{200, json::object{{"ok", auth::hash_password(request.at("password"))}}};
}

awaitable<Response> post_authenticate(Context& context, Request request) {
  const auto asked = members_of(request);
  if (!asked) co_return asked.error();
  if (!context.catalog())
    co_return refusal({ReplyCode::internal_error, "this node has not joined a cluster yet"});
  const auth::Credentials credentials{json_util::text_at(*asked, "user"),
                                      json_util::text_at(*asked, "password")};
  // The operator asks about the password, not about where the user may connect from.
  const net::ConnectionInfo from_here{.loopback = true};
  const Result<auth::Identity> user = co_await verify_credentials(context, credentials, from_here);
  if (!user && user.error().code == ReplyCode::internal_error) co_return backend_outage();
  co_return Response{200, json::object{{"valid", user.has_value()}}};
}

awaitable<Response> get_auth_attempts(inspect::Inspector& inspector, Request request) {
  if (!request.is_monitor()) co_return not_authorised("Not monitor user");
  const inspect::Scope scope("", inspect::Sampling());
  const auto nodes = co_await collect<inspect::Node>(inspector, scope);
  const auto node = std::ranges::find(nodes, request.at("node"), &inspect::Node::name);
  if (node == nodes.end()) co_return not_found();
  boost::json::array rows;
  // By default RabbitMQ does not count attempts by source either.
  if (request.path.size() > 3) co_return list_response(request, std::move(rows));
  for (const auto& [protocol, logins] :
       {std::pair("amqp091", node->more.amqp_logins), std::pair("http", node->more.http_logins)})
    rows.push_back(boost::json::object{{"protocol", protocol},
                                       {"auth_attempts", logins.succeeded + logins.failed},
                                       {"auth_attempts_failed", logins.failed},
                                       {"auth_attempts_succeeded", logins.succeeded}});
  co_return list_response(request, std::move(rows));
}

awaitable<Response> delete_auth_cache(Context& context, Request) {
  if (context.clear_auth_cache) context.clear_auth_cache();
  co_return Response{204, nullptr};
}

awaitable<Response> reset_auth_attempts(Context& context, Request request) {
  return reset_counters(context, metrics::Resettable::logins, std::move(request));
}

}  // namespace

std::span<const Route> authentication_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "whoami", get_whoami, Access::login},
      {"GET", "auth/attempts/:node", get_auth_attempts, Access::login},
      {"GET", "auth/attempts/:node/source", get_auth_attempts, Access::login},
      {"GET", "auth/hash_password/:password", get_password_hash, Access::administrator},
      {"GET", "auth", get_auth, Access::anyone},
      {"DELETE", "auth/attempts/:node", reset_auth_attempts, Access::administrator,
       Quorum::not_needed},
      {"DELETE", "auth/attempts/:node/source", reset_auth_attempts, Access::administrator,
       Quorum::not_needed},
      {"DELETE", "warren/auth-cache", delete_auth_cache, Access::administrator, Quorum::not_needed},
      {"POST", "warren/authenticate", post_authenticate, Access::administrator, Quorum::not_needed},
  });
  return routes;
}

}  // namespace warren::http
