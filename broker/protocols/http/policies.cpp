// /api/policies[/vhost[/name]] and /api/operator-policies[/vhost[/name]]; to change them for policy
// makers, an operator's for administrators.
#include <array>

#include "broker/catalog/policy_settings.h"
#include "broker/protocols/http/arguments.h"
#include "broker/protocols/http/definitions.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/policy_json.h"
#include "broker/protocols/http/resources.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using catalog::PolicyScope;

// By the number of each scope.
constexpr std::array<std::string_view, 6> scopes{
    "all", "queues", "exchanges", "classic_queues", "quorum_queues", "streams"};

std::optional<PolicyScope> scope_of(const json::object& members) {
  if (!members.contains("apply-to")) return PolicyScope::everything;
  const auto found = std::ranges::find(scopes, text_of(members, "apply-to"));
  if (found == scopes.end()) return std::nullopt;
  return static_cast<PolicyScope>(found - scopes.begin());
}

Response policies_response(Definitions& definitions, const Request& request, bool of_operator) {
  json::array rows;
  if (const auto catalog = definitions.catalog())
    for (const catalog::PolicyInfo& policy : catalog->policies()->all()) {
      if (policy.of_operator != of_operator || !may_see(*catalog, request, policy.vhost)) continue;
      if (request.part.contains("vhost") && request.at("vhost") != policy.vhost) continue;
      if (request.part.contains("name") && request.at("name") != policy.name) continue;
      json::object row{{"vhost", policy.vhost}, {"name", policy.name}};
      for (auto& [name, value] : policy_json(policy))
        row[name] = std::move(value);
      rows.push_back(std::move(row));
    }
  if (request.part.contains("name")) return one_response(request, rows);
  return list_response(request, std::move(rows));
}

boost::asio::awaitable<Response> put_policy(Definitions& definitions, Request request,
                                            bool of_operator) {
  const auto members = members_of(request);
  if (!members) co_return members.error();
  for (const char* name : {"pattern", "definition"})
    if (!members->contains(name)) co_return bad_request(std::string("key_missing: ") + name);
  if (!members->at("pattern").is_string()) co_return bad_request("pattern must be a string");
  catalog::PutPolicy policy{request.at("vhost"), request.at("name"), of_operator,
                            text_of(*members, "pattern")};
  const std::optional<PolicyScope> scope = scope_of(*members);
  if (!scope)
    co_return bad_request(
        "apply-to must be all, queues, exchanges, classic_queues, "
        "quorum_queues or streams");
  policy.scope = *scope;
  if (const json::value* priority = members->if_contains("priority")) {
    if (!priority->is_int64()) co_return bad_request("priority must be a number");
    policy.priority = priority->get_int64();
  }
  const json::object* definition = members->at("definition").if_object();
  if (definition == nullptr) co_return bad_request("definition must be a dictionary");
  for (const auto& [name, value] : *definition)
    policy.definition.push_back(argument_of(name, value));
  co_return co_await answer_change(definitions, catalog::command_of(std::move(policy)));
}

boost::asio::awaitable<Response> delete_policy(Definitions& definitions, Request request,
                                               bool of_operator) {
  co_return co_await answer_change(
      definitions, catalog::DeletePolicy{request.at("vhost"), request.at("name"), of_operator});
}

}  // namespace

json::object policy_json(const catalog::PolicyInfo& policy) {
  return {{"pattern", policy.pattern.text()},
          {"apply-to", scopes[static_cast<std::size_t>(policy.scope)]},
          {"definition", definition_json(policy.definition)},
          {"priority", policy.priority}};
}

boost::asio::awaitable<Response> get_policies(Definitions& definitions, Request request) {
  co_return policies_response(definitions, request, false);
}
boost::asio::awaitable<Response> get_operator_policies(Definitions& definitions, Request request) {
  co_return policies_response(definitions, request, true);
}
boost::asio::awaitable<Response> put_user_policy(Definitions& definitions, Request request) {
  return put_policy(definitions, std::move(request), false);
}
boost::asio::awaitable<Response> put_operator_policy(Definitions& definitions, Request request) {
  return put_policy(definitions, std::move(request), true);
}
boost::asio::awaitable<Response> delete_user_policy(Definitions& definitions, Request request) {
  return delete_policy(definitions, std::move(request), false);
}
boost::asio::awaitable<Response> delete_operator_policy(Definitions& definitions, Request request) {
  return delete_policy(definitions, std::move(request), true);
}

}  // namespace warren::http
