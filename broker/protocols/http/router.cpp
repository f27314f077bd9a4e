#include "broker/protocols/http/router.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>
#include <string_view>

#include "broker/auth/http_basic.h"
#include "broker/protocols/http/collect.h"
#include "broker/protocols/http/reference.h"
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

// What a request's address leads to.
struct Match {
  const Route* listing = nullptr;
  const DefinitionRoute* definition = nullptr;  // at most one of these two: for its method
  std::set<std::string_view> methods;           // that the address takes

  bool needs_login() const {
    if (listing != nullptr) return listing->needs_login;
    return definition == nullptr || definition->needs != Needs::nothing;
  }
};

// Of several the one with the fewest names counts: "users/without-permissions" is no user.
Match find_route(Request& request) {
  const std::string method = request.method == "HEAD" ? "GET" : request.method;
  Match match;
  bool found = false;
  std::map<std::string, std::string> part;
  const auto is_best = [&](std::string_view its_method, std::string_view pattern) {
    if (!matches(pattern, request.path, part)) return false;
    match.methods.insert(its_method);
    if (its_method != method || (found && part.size() >= request.part.size())) return false;
    found = true;
    request.part = part;
    return true;
  };
  for (const Route& route : listing_routes())
    if (is_best("GET", route.pattern)) match.listing = &route;
  for (const auto routes : {definition_routes(), node_routes()})
    for (const DefinitionRoute& route : routes)
      if (is_best(route.method, route.pattern)) match.definition = &route;
  if (match.definition != nullptr) match.listing = nullptr;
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

// What is listed below a vhost or a user that is not there is 404, not empty.
bool names_the_missing(const Definitions& definitions, const Request& request) {
  const auto catalog = definitions.catalog();
  if (!catalog || (request.method != "GET" && request.method != "HEAD")) return false;
  return (request.part.contains("vhost") && !catalog->vhost_exists(request.at("vhost"))) ||
         (request.part.contains("user") && catalog->user(request.at("user")) == nullptr);
}

// Nothing: it may go on.
std::optional<Response> refuse(Definitions& definitions, Needs needs, const Request& request) {
  if (request.is_administrator() || needs <= Needs::login) return std::nullopt;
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
  if (request.path.empty() || request.path == std::vector<std::string>{"index.html"})
    co_return reference_page();
  const Match match = find_route(request);
  if (match.needs_login())
    if (auto refusal = refuse(inspector, request)) co_return *std::move(refusal);
  if (const DefinitionRoute* definition = match.definition) {
    if (auto refusal = refuse(definitions, definition->needs, request))
      co_return *std::move(refusal);
    if (names_the_missing(definitions, request)) co_return not_found();
    co_return co_await definition->handler(definitions, std::move(request));
  }
  if (match.listing == nullptr) co_return other_methods(request, match.methods);
  if (request.part.contains("vhost") && co_await is_vhost_missing(inspector, request.at("vhost"))) {
    co_return not_found();
  }
  Handler* handler = match.listing->handler;
  co_return co_await handler(inspector, std::move(request));
}

}  // namespace warren::http
