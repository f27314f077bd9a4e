// /api/parameters, /api/global-parameters and PUT /api/cluster-name. The catalog keeps whatever is
// given, so that an export has it; limits and policies go to their own places.
#include <fmt/format.h>

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include "broker/protocols/http/definition_json.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/policy_json.h"
#include "broker/protocols/http/resources.h"
#include "broker/protocols/http/warning.h"
#include "broker/shovel/definition.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

std::expected<json::value, Response> member_of(const Request& request, std::string_view name) {
  const auto members = members_of(request);
  if (!members) return std::unexpected(members.error());
  if (const json::value* value = members->if_contains(name)) return *value;
  return std::unexpected(bad_request(fmt::format("key_missing: {}", name)));
}

// Those that the request's address names.
Response rows_response(const Request& request, const json::array& all) {
  json::array rows;
  for (const json::value& row : all) {
    const auto fits = [&](const auto& part) {
      return text_of(row.get_object(), part.first) == part.second;
    };
    if (std::ranges::all_of(request.part, fits)) rows.push_back(row);
  }
  if (request.part.contains("name")) return one_response(request, rows);
  return list_response(request, std::move(rows));
}

awaitable<Response> keep(Definitions& definitions, catalog::Command command) {
  const auto catalog = definitions.catalog();
  if (catalog && !catalog->allows(catalog::metadata_level)) co_return bad_request(needs_level);
  co_return co_await answer_change(definitions, std::move(command));
}

awaitable<Response> name_cluster(Definitions& definitions, json::value name) {
  if (!name.is_string()) co_return bad_request("a cluster's name must be a string");
  const auto catalog = definitions.catalog();
  if (catalog && name.get_string() == catalog->cluster_name()) co_return Response{204, nullptr};
  co_return co_await keep(definitions, catalog::NameCluster{std::string(name.get_string())});
}

// The vhost has these limits afterwards, and no others.
awaitable<Response> set_limits(Definitions& definitions, Request request, json::object limits) {
  const auto catalog = definitions.catalog();
  const std::string vhost = request.at("vhost");
  if (!request.is_administrator()) co_return not_authorised("Not administrator user");
  if (!catalog || !catalog->vhost_exists(vhost)) co_return not_found();
  const json::object before = limits_json(*catalog, catalog::LimitOf::vhost, vhost);
  for (const auto& [name, value] : limits) {
    request.part["limit"] = name;
    request.body = json::serialize(json::object{{"value", value}});
    const Response done = co_await put_vhost_limit(definitions, request);
    if (done.status >= 300) co_return done;
  }
  for (const auto& [name, value] : before) {
    if (limits.contains(name)) continue;
    request.part["limit"] = name;
    const Response done = co_await delete_vhost_limit(definitions, request);
    if (done.status >= 300) co_return done;
  }
  co_return Response{before.empty() && !limits.empty() ? 201u : 204u, nullptr};
}

bool is_policy(std::string_view component) {
  return component == policy_component || component == operator_policy_component;
}

awaitable<Response> change_policy(Definitions& definitions, Request request, bool put) {
  if (request.at("component") == policy_component)
    co_return co_await (put ? put_user_policy : delete_user_policy)(definitions, request);
  if (!request.is_administrator()) co_return not_authorised("Not administrator user");
  co_return co_await (put ? put_operator_policy : delete_operator_policy)(definitions, request);
}

// A shovel acts with the node's own rights where its address names no user, so only an
// administrator may make one.
std::optional<Response> refuse_shovel(const Request& request, const json::value& definition) {
  if (!request.is_administrator()) return not_authorised("Not administrator user");
  const std::optional<std::string> fault = shovel::fault_of(definition);
  if (!fault) return std::nullopt;
  return bad_request("Validation failed\n\n" + *fault + "\n");
}

}  // namespace

awaitable<Response> get_parameters(Definitions& definitions, Request request) {
  const auto catalog = definitions.catalog();
  if (!request.is_policymaker()) co_return not_authorised("Not policymaker user");
  if (!catalog) co_return list_response(request, {});
  json::array all = parameters_json(*catalog), visible;
  if (request.at("component") == policy_component)
    for (const catalog::PolicyInfo& policy : catalog->policies()->all())
      if (!policy.of_operator)
        all.push_back(json::object{{"vhost", policy.vhost},
                                   {"component", policy_component},
                                   {"name", policy.name},
                                   {"value", policy_json(policy)}});
  // They may hold passwords, so a monitor does not see those of all vhosts.
  for (json::value& row : all)
    if (request.is_administrator() ||
        catalog->permission(request.login.user, text_of(row.get_object(), "vhost")) != nullptr)
      visible.push_back(std::move(row));
  co_return rows_response(request, visible);
}

awaitable<Response> put_parameter(Definitions& definitions, Request request) {
  const auto value = member_of(request, "value");
  if (!value) co_return value.error();
  const std::string component = request.at("component"), name = request.at("name");
  if (component.empty() || component == catalog::internal_component)
    co_return bad_request(fmt::format("'{}' is no component", component));
  if (is_policy(component)) {
    request.body = json::serialize(*value);
    co_return co_await change_policy(definitions, std::move(request), true);
  }
  if (component == limits_component) {
    // RabbitMQ writes Erlang's empty list once the last limit has gone.
    if (*value == json::array()) co_return co_await set_limits(definitions, std::move(request), {});
    if (!value->is_object()) co_return bad_request("the value of limits must be an object");
    co_return co_await set_limits(definitions, std::move(request), value->get_object());
  }
  const bool is_shovel = component == "shovel";
  if (auto refused = is_shovel ? refuse_shovel(request, *value) : std::nullopt) co_return *refused;
  const Response kept = co_await keep(
      definitions,
      catalog::PutParameter{request.at("vhost"), component, name, json::serialize(*value)});
  if (is_shovel) co_return kept;
  co_return with_warning(kept, fmt::format("parameter '{}' is kept, but nothing here acts on "
                                           "component '{}'",
                                           name, component));
}

awaitable<Response> delete_parameter(Definitions& definitions, Request request) {
  const std::string component = request.at("component");
  if (is_policy(component)) co_return co_await change_policy(definitions, request, false);
  if (component == limits_component) co_return co_await set_limits(definitions, request, {});
  const catalog::DeleteParameter command{request.at("vhost"), component, request.at("name")};
  const auto catalog = definitions.catalog();
  if (command.vhost.empty() || !catalog ||
      !catalog->parameters().find({command.vhost, component, command.name}))
    co_return not_found();
  co_return co_await keep(definitions, command);
}

awaitable<Response> get_global_parameters(Definitions& definitions, Request request) {
  if (!request.is_policymaker()) co_return not_authorised("Not policymaker user");
  const auto catalog = definitions.catalog();
  co_return rows_response(request, catalog ? global_parameters_json(*catalog) : json::array());
}

awaitable<Response> put_global_parameter(Definitions& definitions, Request request) {
  if (!request.is_policymaker()) co_return not_authorised("Not policymaker user");
  const auto value = member_of(request, "value");
  if (!value) co_return value.error();
  const std::string name = request.at("name");
  if (name == cluster_name_parameter) co_return co_await name_cluster(definitions, *value);
  co_return co_await keep(definitions,
                          catalog::PutParameter{"", "", name, json::serialize(*value)});
}

awaitable<Response> delete_global_parameter(Definitions& definitions, Request request) {
  if (!request.is_policymaker()) co_return not_authorised("Not policymaker user");
  const auto catalog = definitions.catalog();
  const std::string name = request.at("name");
  // Without a name of its own a cluster is called after its first node.
  if (catalog && name == cluster_name_parameter && !catalog->roster().nodes.empty())
    co_return co_await name_cluster(definitions, json::string(catalog->roster().nodes[0].name));
  if (!catalog || !catalog->parameters().find({"", "", name})) co_return not_found();
  co_return co_await keep(definitions, catalog::DeleteParameter{"", "", name});
}

awaitable<Response> put_cluster_name(Definitions& definitions, Request request) {
  const auto name = member_of(request, "name");
  if (!name) co_return name.error();
  co_return co_await name_cluster(definitions, *name);
}

}  // namespace warren::http
