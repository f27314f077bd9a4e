// POST /api/bindings/vhost/e/source/{q,e}/destination, and DELETE of one of these by its key: what
// who asks could do as a client.
#include <fmt/format.h>

#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <utility>

#include "broker/amqp_codec/table.h"
#include "broker/protocols/http/agent.h"
#include "broker/protocols/http/amqp_json.h"
#include "broker/protocols/http/arguments.h"
#include "broker/protocols/http/bounds.h"
#include "broker/protocols/http/definitions.h"
#include "broker/protocols/http/resources.h"

namespace warren::http {

namespace {

namespace json = boost::json;

service::Binding asked_for(const Request& request, std::string routing_key,
                           amqp::FieldTable arguments) {
  const bool to_exchange = request.at("kind") == "e";
  return {exchange_named(request.at("from")),
          to_exchange ? exchange_named(request.at("to")) : request.at("to"),
          to_exchange ? catalog::DestinationKind::exchange : catalog::DestinationKind::queue,
          std::move(routing_key), std::move(arguments)};
}

bool names_a_kind(const Request& request) {
  return request.at("kind") == "q" || request.at("kind") == "e";
}

std::optional<catalog::BindingInfo> binding_of(const Definitions& definitions,
                                               const Request& request) {
  std::optional<catalog::BindingInfo> found;
  const auto catalog = definitions.catalog();
  if (!catalog) return found;
  const std::string source = exchange_named(request.at("from"));
  const auto kind = request.at("kind") == "e" ? catalog::DestinationKind::exchange
                                              : catalog::DestinationKind::queue;
  catalog->for_each_binding([&](const catalog::BindingInfo& info) {
    if (info.vhost != request.at("vhost") || info.source != source || info.kind != kind ||
        info.destination != request.at("to"))
      return;
    const inspect::Binding row{.routing_key = info.routing_key,
                               .arguments = rows_of(info.arguments)};
    if (has_key(row, request.at("key"))) found = info;
  });
  return found;
}

}  // namespace

boost::asio::awaitable<Response> post_binding(Definitions& definitions, Request request) {
  if (!names_a_kind(request)) co_return not_found();
  const auto members = members_of(request);
  if (!members) co_return members.error();
  auto arguments = arguments_of(*members);
  if (!arguments) co_return arguments.error();
  const inspect::Binding row{.routing_key = text_of(*members, "routing_key"),
                             .arguments = rows_of(*arguments)};
  const Response made{
      201, nullptr, fmt::format("{}/{}", escaped(request.at("to")), escaped(properties_key(row)))};
  const service::Binding binding = asked_for(request, row.routing_key, *std::move(arguments));
  const char* call = request.at("kind") == "e" ? "exchange.bind" : "queue.bind";
  const auto change = [&](service::Definer& definer, const service::Settings& settings) {
    const Result<void> good =
        check_definition(settings, call, {binding.source, binding.destination, binding.routing_key},
                         binding.arguments);
    return good ? definer.bind(binding, unheard) : good;
  };
  co_return co_await act(definitions, std::move(request), change, made);
}

boost::asio::awaitable<Response> delete_binding(Definitions& definitions, Request request) {
  if (!names_a_kind(request)) co_return not_found();
  const auto binding = binding_of(definitions, request);
  if (!binding) co_return not_found();
  auto arguments = amqp::decode_table_fields(binding->arguments_octets);
  if (!arguments) co_return client_refusal(arguments.error());
  const service::Binding bound = asked_for(request, binding->routing_key, *std::move(arguments));
  const auto change = [&](service::Definer& definer, const service::Settings&) {
    return definer.unbind(bound, unheard);
  };
  co_return co_await act(definitions, std::move(request), change, {204, nullptr});
}

}  // namespace warren::http
