#include "broker/protocols/http/router.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include "broker/auth/http_basic.h"
#include "broker/protocols/http/collect.h"
#include "broker/protocols/http/routes.h"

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

const Route* find_route(Request& request) {
  for (const Route& route : listing_routes()) {
    if (matches(route.pattern, request.path, request.part)) return &route;
  }
  return nullptr;
}

// `taken`: some method is.
const DefinitionRoute* find_definition_route(Request& request, bool& taken) {
  const std::string method = request.method == "HEAD" ? "GET" : request.method;
  for (const auto routes : {definition_routes(), node_routes()}) {
    for (const DefinitionRoute& route : routes) {
      if (!matches(route.pattern, request.path, request.part)) continue;
      taken = true;
      if (route.method == method) return &route;
    }
  }
  return nullptr;
}

// Nothing: it may go on.
std::optional<Response> refuse(Definitions& definitions, Needs needs, const Request& request) {
  if (request.is_administrator() || needs == Needs::login) return std::nullopt;
  if (needs == Needs::administrator) return not_authorised("Not administrator user");
  if (needs == Needs::policymaker && !request.is_policymaker())
    return not_authorised("Not policymaker user");
  const auto catalog = definitions.catalog();
  const std::string vhost = request.at("vhost");
  if (needs == Needs::to_see_vhost && catalog && may_see(*catalog, request, vhost))
    return std::nullopt;
  if (!catalog || !catalog->permission(request.login.user, vhost))
    return not_authorised("User not authorised to access virtual host");
  return std::nullopt;
}

bool may_use_api(const inspect::Login& login) {
  for (const std::string& tag : login.tags) {
    if (tag == "administrator" || tag == "monitoring" || tag == "policymaker" ||
        tag == "management") {
      return true;
    }
  }
  return false;
}

// Fills in request.login; nothing when the request may go on.
std::optional<Response> refuse(inspect::Inspector& inspector, Request& request) {
  const auto credentials = auth::parse_basic(request.authorization);
  if (!credentials) return not_authorised("Login failed");
  auto login = inspector.login(credentials->user, credentials->password, request.loopback);
  if (!login) return not_authorised("Login failed");
  if (!may_use_api(*login)) return not_authorised("Not management user");
  request.login = *std::move(login);
  return std::nullopt;
}

// Listings below a vhost that is not there are 404, not empty.
boost::asio::awaitable<bool> is_vhost_missing(inspect::Inspector& inspector, std::string name) {
  for (const auto& vhost : co_await collect<inspect::Vhost>(inspector, "")) {
    if (vhost.name == name) co_return false;
  }
  co_return true;
}

}  // namespace

boost::asio::awaitable<Response> route(inspect::Inspector& inspector, Definitions& definitions,
                                       Request request) {
  const Route* found = find_route(request);
  if (!found || found->needs_login) {
    if (auto refusal = refuse(inspector, request)) co_return *std::move(refusal);
  }
  if (!found || (request.method != "GET" && request.method != "HEAD")) {
    bool taken = found != nullptr;
    const DefinitionRoute* definition = find_definition_route(request, taken);
    if (!taken) co_return not_found();
    if (!definition)
      co_return error_response(405, "method_not_allowed", request.method + " is not allowed here");
    if (auto refusal = refuse(definitions, definition->needs, request))
      co_return *std::move(refusal);
    co_return co_await definition->handler(definitions, std::move(request));
  }
  if (request.part.contains("vhost") && co_await is_vhost_missing(inspector, request.at("vhost"))) {
    co_return not_found();
  }
  Handler* handler = found->handler;
  co_return co_await handler(inspector, std::move(request));
}

}  // namespace warren::http
