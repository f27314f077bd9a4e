#include "broker/protocols/http/shovels.h"

#include "broker/protocols/http/listing.h"
#include "broker/shovel/claim.h"
#include "broker/shovel/definition.h"
#include "broker/shovel/json_fields.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using catalog::ParameterInfo;
using shovel::Claim;

const ParameterInfo* claim_of(const catalog::Snapshot& catalog, const ParameterInfo& parameter) {
  return catalog.parameters().find(
      {"", catalog::internal_component, Claim::name_of(parameter.vhost, parameter.name)});
}

json::object row_of(const catalog::Snapshot& catalog, const ParameterInfo& parameter) {
  const ParameterInfo* noted = claim_of(catalog, parameter);
  const Claim claim = Claim::read(noted != nullptr ? noted->value : "");
  json::object row{{"node", claim.node},       {"timestamp", ""},   {"name", parameter.name},
                   {"vhost", parameter.vhost}, {"type", "dynamic"}, {"state", "starting"}};
  if (!claim.restart)
    for (const auto& [name, value] : claim.status)
      row[name] = value;
  return row;
}

// The parameter that the request names. Its definition holds passwords, and ends in other vhosts.
std::expected<const ParameterInfo*, Response> find(const catalog::Snapshot* catalog,
                                                   const Request& request) {
  if (!request.is_policymaker()) return std::unexpected(not_authorised("Not policymaker user"));
  const std::string vhost = request.at("vhost");
  if (catalog == nullptr ||
      (!request.is_administrator() && !catalog->permission(request.login.user, vhost)))
    return std::unexpected(not_found());
  const auto* found = catalog->parameters().find({vhost, shovel::component, request.at("name")});
  if (found == nullptr) return std::unexpected(not_found());
  return found;
}

}  // namespace

boost::asio::awaitable<Response> get_shovels(Definitions& definitions, Request request) {
  if (!request.is_monitor()) co_return not_authorised("Not monitor user");
  const auto catalog = definitions.catalog();
  const std::string vhost = request.at("vhost");
  if (!catalog || (!vhost.empty() && !catalog->vhost_exists(vhost))) co_return not_found();
  json::array rows;
  for (const ParameterInfo* parameter : catalog->parameters().all())
    if (parameter->component == shovel::component && (vhost.empty() || parameter->vhost == vhost) &&
        may_see(*catalog, request, parameter->vhost))
      rows.push_back(row_of(*catalog, *parameter));
  co_return list_response(request, std::move(rows));
}

boost::asio::awaitable<Response> get_shovel(Definitions& definitions, Request request) {
  const auto catalog = definitions.catalog();
  const auto found = find(catalog.get(), request);
  if (!found) co_return found.error();
  co_return Response{200, json::object{{"value", shovel::parsed((*found)->value)},
                                       {"vhost", (*found)->vhost},
                                       {"component", shovel::component},
                                       {"name", (*found)->name}}};
}

boost::asio::awaitable<Response> delete_shovel(Definitions& definitions, Request request) {
  const auto catalog = definitions.catalog();
  const auto found = find(catalog.get(), request);
  if (!found) co_return found.error();
  co_return co_await answer_change(
      definitions, catalog::DeleteParameter{(*found)->vhost, shovel::component, (*found)->name});
}

// Its node sees the mark in its claim. Without a claim it is about to start anyway.
boost::asio::awaitable<Response> restart_shovel(Definitions& definitions, Request request) {
  const auto catalog = definitions.catalog();
  const auto found = find(catalog.get(), request);
  if (!found) co_return found.error();
  const ParameterInfo* noted = claim_of(*catalog, **found);
  if (noted == nullptr) co_return Response{204, nullptr};
  Claim claim = Claim::read(noted->value);
  claim.restart = true;
  co_return co_await answer_change(
      definitions, catalog::PutParameter{"", noted->component, noted->name, claim.text()});
}

}  // namespace warren::http
