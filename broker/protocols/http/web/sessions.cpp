// /api/session: signing in and out. /api/warren/access: what the user may do with one object.
#include <algorithm>
#include <array>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <functional>
#include <string>
#include <utility>

#include "broker/catalog/topics/guarded_topics.h"
#include "broker/config/settings.h"
#include "broker/json/fields.h"
#include "broker/protocols/http/api_state.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/body.h"
#include "broker/protocols/http/catalog_change.h"
#include "broker/protocols/http/login.h"
#include "broker/protocols/http/messaging/arguments.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/http/visibility.h"
#include "broker/protocols/http/web/browser_rules.h"
#include "broker/protocols/kafka/monitoring/enabled_nodes.h"
#include "broker/runtime/system_clock.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

constexpr std::size_t max_credential_bytes = 16384;  // as in an Authorization header

// An authorizer has no patterns to show.
json::array own_permissions(const catalog::Snapshot& catalog, const Request& request) {
  json::array rows;
  catalog.for_each_vhost([&](const catalog::VhostInfo& vhost) {
    if (!may_use(catalog, request, vhost.name)) return;
    json::object row{
        {"vhost", vhost.name}, {"configure", nullptr}, {"write", nullptr}, {"read", nullptr}};
    if (!request.user.authorizer) {
      const catalog::PermissionInfo& permission =
          *catalog.permission(request.user.name, vhost.name);
      row["configure"] = permission.configure;
      row["write"] = permission.write;
      row["read"] = permission.read;
    }
    rows.push_back(std::move(row));
  });
  return rows;
}

Response not_in_cluster() {
  return refusal({ReplyCode::internal_error, "this node has not joined a cluster yet"});
}

awaitable<Response> get_session(Context& context, Request request) {
  const auto catalog = context.catalog();
  if (!catalog) co_return not_in_cluster();
  // Without its tags, an administrator's vhosts are checked too.
  const auto tags = std::exchange(request.user.tags, {});
  if (request.user.authorizer) co_await authorize_vhosts(context, request);
  const auth::Identity& user = request.user;
  co_return Response{
      200, json::object{{"name", user.name},
                        {"tags", texts_json(tags)},
                        {"is_internal_user", user.authorizer == nullptr},
                        {"expires_at",
                         user.expires_at_ms ? json::value(*user.expires_at_ms) : json::value()},
                        {"node", context.settings.node_name},
                        {"cluster_name", catalog->cluster_name()},
                        {"kafka_enabled", kafka::is_enabled_on_any_node(*catalog)},
                        {"permissions", own_permissions(*catalog, request)}}};
}

std::expected<auth::Credentials, Response> sign_in_credentials(const Request& request) {
  const auto members = members_of(request);
  if (!members) return std::unexpected(members.error());
  const bool has_token = members->contains("token");
  auth::Credentials credentials{has_token ? "" : json_util::text_at(*members, "username"),
                                json_util::text_at(*members, has_token ? "token" : "password")};
  if (credentials.user.size() + credentials.password.size() > max_credential_bytes)
    return std::unexpected(bad_request("the credentials are longer than 16 KiB"));
  return credentials;
}

void end_replaced_sessions(Context& context, const Request& request, std::uint64_t now_ms) {
  SessionStore& sessions = context.state->sessions;
  const auto catalog = context.catalog();
  for (const SessionCookie& cookie : session_cookies(request))
    sessions.end(*catalog, cookie.key);
  sessions.make_room(*catalog, request.user.name, now_ms);
  context.state->session_remover.remove_in_background(context);
}

awaitable<Response> post_session(Context& context, Request request) {
  const auto credentials = sign_in_credentials(request);
  if (!credentials) co_return credentials.error();
  if (!context.catalog()) co_return not_in_cluster();
  const auto user = co_await evictable(
      request.set_evictable, log_in_with(context, *credentials, request.connection, Counted::yes));
  if (!user) co_return user.error();
  const std::uint64_t now_ms = runtime::wall_ms_now();
  const std::uint64_t lifetime_s = context.settings.web.session_minutes * 60;
  const std::uint64_t end_ms =
      std::min(now_ms + lifetime_s * 1000, user->expires_at_ms.value_or(UINT64_MAX));
  request.user = *user;
  request.user.expires_at_ms = end_ms;

  end_replaced_sessions(context, request, now_ms);
  SessionStore& sessions = context.state->sessions;
  const bool shares = can_share_sessions(context);
  const auto created = sessions.create(
      *context.catalog(),
      {user->name, *credentials, end_ms, user->authorizer ? std::nullopt : user->verified_at},
      shares ? SessionStore::Sharing::intended : SessionStore::Sharing::none);
  std::uint64_t scope = context.catalog()->cluster_id();
  if (shares && (co_await answer_change(context, request, created.share)).status < 300)
    sessions.on_shared(created.key);
  else
    scope ^= std::hash<std::string>()(context.settings.node_name);

  const SessionCookie cookie{session_cookie_name(request, scope), created.key};
  Response response = co_await get_session(context, std::move(request));
  response.headers.emplace_back("Set-Cookie", set_cookie(cookie, lifetime_s));
  co_return response;
}

// It needs no login, so that it also ends a session whose back end is unreachable.
awaitable<Response> delete_session(Context& context, Request request) {
  const auto catalog = context.catalog();
  if (!catalog) co_return not_in_cluster();
  SessionStore& sessions = context.state->sessions;
  Response response{204, nullptr};
  decltype(response.headers) headers;
  const std::size_t ended_before = sessions.ended().size();
  for (const SessionCookie& cookie : session_cookies(request)) {
    if (!sessions.find(*catalog, cookie.key, runtime::wall_ms_now())) continue;
    headers.emplace_back("Set-Cookie", set_cookie({cookie.name, ""}, 0));
    sessions.end(*catalog, cookie.key);
  }
  if (headers.empty() && may_lack_sessions(context)) co_return still_starting();
  if (sessions.ended().size() > ended_before &&
      !co_await context.state->session_remover.remove_now(context))
    response = refusal({ReplyCode::internal_error,
                        "the session has ended on this node only, because it has no quorum. It "
                        "ends on the others when the quorum is back"});
  response.headers = std::move(headers);
  co_return response;
}

awaitable<Response> get_access(Context& context, Request request) {
  const auto catalog = context.catalog();
  const std::string kind = request.at("kind");
  if (!catalog || (kind != "queue" && kind != "exchange" && kind != "kafka-group"))
    co_return not_found();
  const auto resource = kind == "queue"      ? auth::Resource::queue
                        : kind == "exchange" ? auth::Resource::exchange
                                             : auth::Resource::kafka_group;
  const auto topic = kind == "exchange"
                         ? catalog::guarded_topic(*catalog, request.at("vhost"), request.at("name"))
                         : std::nullopt;
  json::object rights;
  for (const auto& [name, access] :
       {std::pair("configure", auth::Access::configure), std::pair("write", auth::Access::write),
        std::pair("read", auth::Access::read)}) {
    auth::Decision decision =
        co_await may_access(*catalog, request, resource, access, request.at("name"));
    // The answer only enables buttons, so one partition stands for all.
    if (topic && decision == auth::Decision::allowed)
      decision = co_await may_access(*catalog, request, auth::Resource::queue, access,
                                     topic->first_stream().name);
    if (decision == auth::Decision::unavailable) co_return authorizer_outage();
    rights[name] = decision == auth::Decision::allowed;
  }
  co_return Response{200, std::move(rights)};
}

}  // namespace

std::span<const Route> session_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "session", get_session, Access::login},
      {"POST", "session", post_session, Access::anyone, Quorum::not_needed},
      {"DELETE", "session", delete_session, Access::anyone, Quorum::not_needed},
      {"GET", "warren/access/:vhost/:kind/:name", get_access, Access::vhost},
  });
  return routes;
}

}  // namespace warren::http
