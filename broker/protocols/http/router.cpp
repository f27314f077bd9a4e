#include "broker/protocols/http/router.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>

#include "broker/auth/http_basic.h"
#include "broker/protocols/http/collect.h"
#include "broker/protocols/http/resources.h"

namespace warren::http {

namespace {

struct Route {
  std::string_view pattern;  // segments below /api; ":name" takes any one segment
  Handler* handler;
  bool needs_login = true;
};

constexpr std::array routes{
    Route{"overview", get_overview},
    Route{"whoami", get_whoami},
    Route{"nodes", get_nodes},
    Route{"nodes/:name", get_nodes},
    Route{"queues", get_queues},
    Route{"queues/:vhost", get_queues},
    Route{"queues/:vhost/:name", get_queues},
    Route{"queues/:vhost/:queue/bindings", get_bindings},
    Route{"queues/:vhost/:queue/publishers", get_publishers},
    Route{"exchanges", get_exchanges},
    Route{"exchanges/:vhost", get_exchanges},
    Route{"exchanges/:vhost/:name", get_exchanges},
    Route{"exchanges/:vhost/:exchange/bindings/:end", get_bindings},
    Route{"bindings", get_bindings},
    Route{"bindings/:vhost", get_bindings},
    Route{"bindings/:vhost/e/:from/:kind/:to", get_bindings},
    Route{"bindings/:vhost/e/:from/:kind/:to/:key", get_bindings},
    Route{"connections", get_connections},
    Route{"connections/:name", get_connections},
    Route{"connections/:connection/channels", get_channels},
    Route{"channels", get_channels},
    Route{"channels/:name", get_channels},
    Route{"consumers", get_consumers},
    Route{"consumers/:vhost", get_consumers},
    Route{"vhosts", get_vhosts},
    Route{"vhosts/:name", get_vhosts},
    Route{"vhosts/:vhost/permissions", get_permissions},
    Route{"vhosts/:vhost/connections", get_connections},
    Route{"vhosts/:vhost/channels", get_channels},
    Route{"users", get_users},
    Route{"users/:name", get_users},
    Route{"users/:user/permissions", get_permissions},
    Route{"permissions", get_permissions},
    Route{"permissions/:vhost/:user", get_permissions},
    Route{"cluster-name", get_cluster_name},
    Route{"health/checks/ready-to-serve-clients", get_ready_to_serve_clients},
    Route{"health/checks/is-in-service", get_ready_to_serve_clients},
    Route{"health/checks/alarms", get_alarms},
    Route{"health/checks/local-alarms", get_local_alarms},
    // Vhosts have no state of their own here, and there are no mirrors and no certificates.
    Route{"health/checks/virtual-hosts", get_ready_to_serve_clients},
    Route{"health/checks/node-is-mirror-sync-critical", get_ready_to_serve_clients},
    Route{"health/checks/certificate-expiration/:within/:unit", get_ready_to_serve_clients},
    Route{"health/checks/port-listener/:port", get_port_listener},
    Route{"health/checks/protocol-listener/:protocol", get_protocol_listener},
    Route{"health/checks/node-is-quorum-critical", get_quorum_critical},
    Route{"warren/groups", get_groups},
    Route{"warren/digests", get_digests},
    Route{"warren/status", get_status},
    Route{"warren/ready", get_ready, false},
};

// Who may ask, beside logging in at all.
enum class Needs : std::uint8_t { login, to_see_vhost, policymaker, administrator };

struct DefinitionRoute {
  std::string_view method, pattern;
  DefinitionHandler* handler;
  Needs needs = Needs::administrator;
};

constexpr std::array definition_routes{
    DefinitionRoute{"GET", "definitions", get_definitions},
    DefinitionRoute{"GET", "definitions/:vhost", get_definitions},
    DefinitionRoute{"POST", "definitions", post_definitions},
    DefinitionRoute{"POST", "definitions/:vhost", post_definitions},
    DefinitionRoute{"PUT", "vhosts/:name", put_vhost},
    DefinitionRoute{"DELETE", "vhosts/:name", delete_vhost},
    DefinitionRoute{"PUT", "users/:name", put_user},
    DefinitionRoute{"DELETE", "users/:name", delete_user},
    DefinitionRoute{"PUT", "permissions/:vhost/:user", put_permission},
    DefinitionRoute{"DELETE", "permissions/:vhost/:user", delete_permission},
    DefinitionRoute{"GET", "topic-permissions", get_topic_permissions},
    DefinitionRoute{"GET", "topic-permissions/:vhost/:user", get_topic_permissions},
    DefinitionRoute{"GET", "vhosts/:vhost/topic-permissions", get_topic_permissions},
    DefinitionRoute{"GET", "users/:user/topic-permissions", get_topic_permissions},
    DefinitionRoute{"PUT", "topic-permissions/:vhost/:user", put_topic_permission},
    DefinitionRoute{"DELETE", "topic-permissions/:vhost/:user", delete_topic_permission},
    DefinitionRoute{"DELETE", "topic-permissions/:vhost/:user/:exchange", delete_topic_permission},
    DefinitionRoute{"GET", "vhost-limits", get_vhost_limits, Needs::login},
    DefinitionRoute{"GET", "vhost-limits/:vhost", get_vhost_limits, Needs::to_see_vhost},
    DefinitionRoute{"PUT", "vhost-limits/:vhost/:limit", put_vhost_limit},
    DefinitionRoute{"DELETE", "vhost-limits/:vhost/:limit", delete_vhost_limit},
    DefinitionRoute{"GET", "user-limits", get_user_limits},
    DefinitionRoute{"GET", "user-limits/:user", get_user_limits},
    DefinitionRoute{"PUT", "user-limits/:user/:limit", put_user_limit},
    DefinitionRoute{"DELETE", "user-limits/:user/:limit", delete_user_limit},
    DefinitionRoute{"GET", "policies", get_policies, Needs::login},
    DefinitionRoute{"GET", "policies/:vhost", get_policies, Needs::to_see_vhost},
    DefinitionRoute{"GET", "policies/:vhost/:name", get_policies, Needs::to_see_vhost},
    DefinitionRoute{"PUT", "policies/:vhost/:name", put_user_policy, Needs::policymaker},
    DefinitionRoute{"DELETE", "policies/:vhost/:name", delete_user_policy, Needs::policymaker},
    DefinitionRoute{"GET", "operator-policies", get_operator_policies, Needs::login},
    DefinitionRoute{"GET", "operator-policies/:vhost", get_operator_policies, Needs::to_see_vhost},
    DefinitionRoute{"GET", "operator-policies/:vhost/:name", get_operator_policies,
                    Needs::to_see_vhost},
    DefinitionRoute{"PUT", "operator-policies/:vhost/:name", put_operator_policy},
    DefinitionRoute{"DELETE", "operator-policies/:vhost/:name", delete_operator_policy},
    DefinitionRoute{"DELETE", "connections/:name", delete_connection},
    DefinitionRoute{"PUT", "queues/:vhost/:name", put_queue, Needs::to_see_vhost},
    DefinitionRoute{"DELETE", "queues/:vhost/:name", delete_queue, Needs::to_see_vhost},
    DefinitionRoute{"DELETE", "queues/:vhost/:name/contents", delete_contents, Needs::to_see_vhost},
    DefinitionRoute{"POST", "queues/:vhost/:queue/get", take_messages, Needs::to_see_vhost},
    DefinitionRoute{"PUT", "exchanges/:vhost/:name", put_exchange, Needs::to_see_vhost},
    DefinitionRoute{"DELETE", "exchanges/:vhost/:name", delete_exchange, Needs::to_see_vhost},
    DefinitionRoute{"POST", "exchanges/:vhost/:exchange/publish", post_message,
                    Needs::to_see_vhost},
    DefinitionRoute{"POST", "bindings/:vhost/e/:from/:kind/:to", post_binding, Needs::to_see_vhost},
    DefinitionRoute{"DELETE", "bindings/:vhost/e/:from/:kind/:to/:key", delete_binding,
                    Needs::to_see_vhost},
    DefinitionRoute{"GET", "aliveness-test/:vhost", get_aliveness, Needs::to_see_vhost},
    DefinitionRoute{"PUT", "stream/super-streams/:vhost/:name", put_super_stream},
    DefinitionRoute{"GET", "feature-flags", get_feature_flags, Needs::login},
    DefinitionRoute{"PUT", "feature-flags/:name/enable", enable_feature_flag},
    DefinitionRoute{"GET", "queues/:vhost/:queue/messages", get_messages, Needs::login},
    DefinitionRoute{"GET", "queues/:vhost/:queue/offsets", get_offsets, Needs::to_see_vhost},
    DefinitionRoute{"PUT", "queues/:vhost/:queue/offsets", put_offset, Needs::login},
    DefinitionRoute{"GET", "warren/members", get_members, Needs::login},
    DefinitionRoute{"POST", "warren/members/join", post_join},
    DefinitionRoute{"POST", "warren/members/leave", post_leave},
    DefinitionRoute{"POST", "warren/members/stay", post_leave},
    DefinitionRoute{"POST", "warren/members/forget", post_forget},
    DefinitionRoute{"POST", "warren/members/drain", post_drain},
    DefinitionRoute{"POST", "warren/members/revive", post_drain},
    DefinitionRoute{"GET", "warren/recovery", get_recovery},
    DefinitionRoute{"POST", "warren/recovery", post_recovery},
    DefinitionRoute{"GET", "warren/copies", get_copies, Needs::login},
    DefinitionRoute{"POST", "warren/copies/:what", post_copies},
    DefinitionRoute{"POST", "rebalance/queues", post_rebalance},
};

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
  for (const Route& route : routes) {
    if (matches(route.pattern, request.path, request.part)) return &route;
  }
  return nullptr;
}

// `taken`: some method is.
const DefinitionRoute* find_definition_route(Request& request, bool& taken) {
  const std::string method = request.method == "HEAD" ? "GET" : request.method;
  for (const DefinitionRoute& route : definition_routes) {
    if (!matches(route.pattern, request.path, request.part)) continue;
    taken = true;
    if (route.method == method) return &route;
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
