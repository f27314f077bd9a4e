#include "broker/protocols/http/admin/global_parameters.h"

#include <fmt/format.h>

#include <array>
#include <boost/asio/awaitable.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <span>
#include <string>

#include "broker/base/catch_up_rate.h"
#include "broker/base/counted_nacks.h"
#include "broker/catalog/snapshot.h"
#include "broker/config/settings.h"
#include "broker/inspect/inspector.h"
#include "broker/protocols/http/admin/link_inheritance.h"
#include "broker/protocols/http/admin/parameters.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/definitions/definition_json.h"
#include "broker/protocols/http/request.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

awaitable<Response> name_cluster(Context& context, const Request& request, json::value name) {
  if (!name.is_string()) co_return bad_request("a cluster's name must be a string");
  const auto catalog = context.catalog();
  if (catalog && name.get_string() == catalog->cluster_name()) co_return Response{204, nullptr};
  if (name.get_string().size() > max_cluster_name_bytes)
    co_return bad_request(
        fmt::format("a cluster's name must be at most {} bytes long", max_cluster_name_bytes));
  if (catalog && rename_loses_backlog(*catalog))
    co_return bad_request(
        "below feature level 6, a new name would delete the upstream queues of this cluster's "
        "federation links: upgrade all nodes, and run 'warrenctl enable_feature_flag all'");
  co_return co_await store_parameter(context, request,
                                     catalog::NameCluster{std::string(name.get_string())});
}

// RabbitMQ always lists these. A stored parameter of the same name replaces one. They are not
// exported, because they describe this cluster and not the one that imports the file.
json::object built_in_parameters(const Context& context, const catalog::Snapshot& catalog) {
  json::object tags;
  for (const auto& [name, value] : context.settings.cluster_tags)
    tags[name] = value;
  return {
      {"cluster_tags", tags.empty() ? json::value(json::array()) : json::value(tags)},
      {"internal_cluster_id", fmt::format("rabbitmq-cluster-id-{:016x}", catalog.cluster_id())}};
}

awaitable<Response> get_global_parameters(Context& context, Request request) {
  if (!request.is_policymaker()) co_return not_authorised("Not policymaker user");
  const auto catalog = context.catalog();
  if (!catalog) co_return parameters_response(request, json::array());
  const bool one = request.part.contains("name");  // ?name= is a filter instead
  json::array rows = global_parameters_json(*catalog, one ? request.at("name") : "");
  for (const auto& [name, value] : built_in_parameters(context, *catalog))
    if (!catalog->parameters().find({"", "", name}))
      rows.push_back(json::object{{"name", name}, {"value", value}});
  co_return parameters_response(request, rows);
}

awaitable<Response> delete_global_parameter(Context& context, Request request) {
  if (!request.is_policymaker()) co_return not_authorised("Not policymaker user");
  const auto catalog = context.catalog();
  const std::string name = request.at("name");
  if (name == catch_up_rate_parameter && !request.is_administrator())
    co_return not_authorised("Not administrator user");
  // The default name of a cluster is the name of its first node.
  if (catalog && name == cluster_name_parameter && !catalog->roster().nodes.empty())
    co_return co_await name_cluster(context, request,
                                    json::string(catalog->roster().nodes[0].name));
  if (!catalog) co_return not_found();
  if (!catalog->parameters().find({"", "", name}))
    co_return built_in_parameters(context, *catalog).contains(name) ? Response{204, nullptr}
                                                                    : not_found();
  co_return co_await store_parameter(context, request, catalog::DeleteParameter{"", "", name});
}

awaitable<Response> get_cluster_name(inspect::Inspector& inspector, Request) {
  co_return Response{200, json::object{{"name", inspector.own_status().cluster_name}}};
}

awaitable<Response> put_cluster_name(Context& context, Request request) {
  const auto name = required_member(request, "name");
  if (!name) co_return name.error();
  co_return co_await name_cluster(context, request, *name);
}

}  // namespace

awaitable<Response> put_global_parameter(Context& context, Request request) {
  if (!request.is_policymaker()) co_return not_authorised("Not policymaker user");
  const auto value = required_member(request, "value");
  if (!value) co_return value.error();
  const std::string name = request.at("name");
  if (name == cluster_name_parameter) co_return co_await name_cluster(context, request, *value);
  if (name == catch_up_rate_parameter && !request.is_administrator())
    co_return not_authorised("Not administrator user");
  if (name == catch_up_rate_parameter && !parse_catch_up_rate(json::serialize(*value)))
    co_return bad_request(
        fmt::format("'{}' must be a whole number of bytes per second from {} to {}, without quotes",
                    name, min_catch_up_rate, max_catch_up_rate));
  if (name.starts_with(counts_nacks_parameter("")) && !value->is_bool())
    co_return bad_request(fmt::format("'{}' must be true or false, without quotes", name));
  co_return co_await store_parameter(context, request,
                                     catalog::PutParameter{"", "", name, json::serialize(*value)});
}

std::span<const Route> global_parameter_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "cluster-name", get_cluster_name, Access::login},
      {"PUT", "cluster-name", put_cluster_name, Access::administrator},
      {"GET", "global-parameters", get_global_parameters, Access::login},
      {"GET", "global-parameters/:name", get_global_parameters, Access::login},
      {"PUT", "global-parameters/:name", put_global_parameter, Access::login},
      {"DELETE", "global-parameters/:name", delete_global_parameter, Access::login},
  });
  return routes;
}

}  // namespace warren::http
