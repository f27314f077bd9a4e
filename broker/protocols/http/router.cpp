#include "broker/protocols/http/router.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/base/utf8.h"
#include "broker/config/settings.h"
#include "broker/json/fields.h"
#include "broker/protocols/http/admin/audit.h"
#include "broker/protocols/http/api_state.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/explanation.h"
#include "broker/protocols/http/login.h"
#include "broker/protocols/http/reference.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/http/server/request_memory.h"
#include "broker/protocols/http/visibility.h"
#include "broker/protocols/http/web/browser_rules.h"
#include "broker/runtime/refusal_log.h"
#include "broker/service/reactor_context.h"

namespace warren::http {

namespace {

bool matches(std::string_view pattern, const std::vector<std::string>& path,
             std::map<std::string, std::string>& part) {
  part.clear();
  for (const std::string& segment : path) {
    if (pattern.empty()) return false;
    const std::size_t slash = std::min(pattern.find('/'), pattern.size());
    const std::string_view expected = pattern.substr(0, slash);
    pattern.remove_prefix(std::min(slash + 1, pattern.size()));
    if (expected.starts_with(':')) {
      part[std::string(expected.substr(1))] = segment;
    } else if (expected != segment) {
      return false;
    }
  }
  return pattern.empty();
}

struct Match {
  const Route* route = nullptr;        // null: none has this path and method
  std::set<std::string_view> methods;  // all that the path supports
};

// Fills in request.part. Literal segments take precedence: "users/without-permissions" does not
// name a user.
Match find_route(Request& request) {
  const std::string method = request.method == "HEAD" ? "GET" : request.method;
  Match match;
  std::map<std::string, std::string> part;
  for (const Route& route : all_routes()) {
    if (!matches(route.pattern, request.path, part)) continue;
    match.methods.insert(route.method);
    if (route.method != method || (match.route && part.size() >= request.part.size())) continue;
    match.route = &route;
    request.part = part;
  }
  return match;
}

Response other_methods(const Request& request, const std::set<std::string_view>& methods) {
  if (methods.empty()) return not_found();
  Response answer;
  if (request.method != "OPTIONS")
    answer = error_response(405, "method_not_allowed", request.method + " is not allowed here");
  answer.headers.emplace_back("Allow", fmt::format("{}{}, OPTIONS", fmt::join(methods, ", "),
                                                   methods.contains("GET") ? ", HEAD" : ""));
  return answer;
}

// A listing below a vhost or user that does not exist is 404, not empty.
bool is_vhost_or_user_missing(const Context& context, const Request& request) {
  const auto catalog = context.catalog();
  if (!catalog || (request.method != "GET" && request.method != "HEAD")) return false;
  return (request.part.contains("vhost") && !catalog->vhost_exists(request.at("vhost"))) ||
         (request.part.contains("user") && catalog->user(request.at("user")) == nullptr);
}

// Returns the refusal, or nothing if the user has that access.
std::optional<Response> authorize(const Context& context, Access access, const Request& request) {
  if (request.is_administrator() || access <= Access::any_vhost) return std::nullopt;
  if (access == Access::administrator) return not_authorised("Not administrator user");
  if (access == Access::policymaker && !request.is_policymaker())
    return not_authorised("Not policymaker user");
  if (access == Access::login && !request.part.contains("vhost")) return std::nullopt;
  if (access == Access::visible_vhost && request.is_monitor()) return std::nullopt;
  const auto catalog = context.catalog();
  const std::string vhost = request.at("vhost");
  // As in RabbitMQ, the answer for a vhost that does not exist is 404.
  if (catalog && !catalog->vhost_exists(vhost) && request.method == "GET") return not_found();
  if (!catalog || !may_use(*catalog, request, vhost))
    return not_authorised("User not authorised to access virtual host");
  return std::nullopt;
}

// Until the node has a service, it cannot read messages, and the handler says why.
std::optional<Response> refuse_without_lease(const Context& context) {
  const auto service = context.service();
  if (!service || service->definitions().may_route()) return std::nullopt;
  return error_response(503, "service_unavailable",
                        "no messages can be read, because this node cannot reach a quorum or has "
                        "fallen behind it, so its permissions may be outdated. Use another node, "
                        "or see docs/operate/quorum-loss.md");
}

std::optional<Response> refuse_without_quorum(const Context& context, const Route& route) {
  if (route.quorum == Quorum::needed_to_read) return refuse_without_lease(context);
  if (route.method == "GET" || route.quorum == Quorum::not_needed || !context.lacks_quorum())
    return std::nullopt;
  return error_response(503, "service_unavailable",
                        "nothing was changed, because this node cannot reach a quorum. Start the "
                        "nodes that 'warrenctl status' names, or see docs/operate/quorum-loss.md");
}

// The same rule for listing handlers, which ask the inspector.
boost::asio::awaitable<bool> is_vhost_missing(inspect::Inspector& inspector, std::string name) {
  for (const auto& vhost : co_await collect<inspect::Vhost>(inspector, name)) {
    if (vhost.name == name) co_return false;
  }
  co_return true;
}

// A separate function, so that no snapshot of the catalog is held while a handler waits.
std::string absence_in(const Context& context, const Request& request) {
  const auto catalog = context.catalog();
  return catalog ? absence_in_path(*catalog, request) : "";
}

boost::asio::awaitable<Response> dispatch(Context& context, Match match, Request request) {
  inspect::Inspector& inspector = context.inspector;
  if (match.route == nullptr) co_return other_methods(request, match.methods);
  if (request.user.authorizer && !co_await authorize_vhosts(context, request))
    co_return authorizer_outage();
  if (auto refused = authorize(context, match.route->access, request))
    co_return *std::move(refused);
  if (auto refused = refuse_without_quorum(context, *match.route)) co_return *std::move(refused);

  const std::string absence = absence_in(context, request);
  ListingHandler* const* listing = std::get_if<ListingHandler*>(&match.route->handler);
  if (listing == nullptr) {
    if (is_vhost_or_user_missing(context, request))
      co_return with_explanation(not_found(), absence);
  } else if (request.part.contains("vhost")) {
    if (co_await is_vhost_missing(inspector, request.at("vhost")))
      co_return with_explanation(not_found(), absence);
  }
  if (auto refused = co_await reserve_for_handler(context, request)) co_return *std::move(refused);
  audit_operation(*match.route, request, context.state->audited);
  const bool escapes_bytes = request.wants_escaped_bytes();
  // An administrator gets here during an outage, because most listings need no permission.
  const bool is_vhost_unchecked = request.user.authorizer && !request.authorized_vhosts;
  Response response;
  if (listing != nullptr)
    response = co_await (*listing)(inspector, std::move(request));
  else
    response = co_await std::get<Handler*>(match.route->handler)(context, std::move(request));
  if (is_vhost_unchecked && response.status == 401) co_return authorizer_outage();
  response = with_explanation(std::move(response), absence);
  if (escapes_bytes && !response.body.is_null())
    response.text =
        with_surrogate_escapes(boost::json::serialize(std::exchange(response.body, nullptr)));
  co_return response;
}

}  // namespace

boost::asio::awaitable<Response> route(Context& context, Request request) {
  if (request.path.empty() || request.path == std::vector<std::string>{"index.html"})
    co_return reference_page();
  const config::WebSettings& web = context.settings.web;
  if (auto refused = refuse_cross_site(request, web)) co_return *std::move(refused);
  Match match = find_route(request);
  // A browser sends no credentials with a preflight request.
  if (request.method == "OPTIONS" && is_allowed_by_cors(request, web))
    co_return other_methods(request, match.methods);
  if (match.route != nullptr && match.route->access == Access::anyone)
    co_return co_await dispatch(context, std::move(match), std::move(request));
  auto user = co_await evictable(request.set_evictable, log_in(context, request));
  if (!user) co_return std::move(user).error();
  request.user = *std::move(user);
  const bool is_search = match.route != nullptr && match.route->pattern.ends_with("/search");
  const bool is_action_of_page = may_change_state(request) && !is_search && uses_session(request);
  const std::string user_name = request.user.name;
  const bool has_secret = request.part.contains("password") || request.part.contains("token");
  const std::string target =
      has_secret ? fmt::format("{} /api/{}", request.method, match.route->pattern)
                 : fmt::format("{} /api/{}", request.method, fmt::join(request.path, "/"));
  Response response = co_await dispatch(context, std::move(match), std::move(request));
  if (response.status == 401)
    runtime::log_refusal(user_name, "to the HTTP API",
                         fmt::format("user '{}' may not {}: {}", user_name, target,
                                     json_util::text_at(response.body, "reason")));
  if (is_action_of_page) context.state->updates.on_action_of(user_name);
  co_return response;
}

boost::asio::awaitable<Response> route_as_user(Context& context, Request request) {
  Match match = find_route(request);
  return dispatch(context, std::move(match), std::move(request));
}

boost::asio::awaitable<boost::json::array> list_as_user(Context& context, const Request& request,
                                                        std::string resource) {
  Response response = co_await route_as_user(
      context, {.method = "GET", .path = {std::move(resource)}, .user = request.user});
  if (!response.text.empty()) response.body = json_util::parsed(response.text);
  co_return json_util::items_of(response.body);
}

}  // namespace warren::http
