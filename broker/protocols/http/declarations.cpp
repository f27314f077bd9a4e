// PUT and DELETE of /api/queues/vhost/name and /api/exchanges/vhost/name, and DELETE of a queue's
// contents: what who asks could do as a client.
#include <boost/json/object.hpp>
#include <string>
#include <utility>

#include "broker/config/settings.h"
#include "broker/protocols/http/agent.h"
#include "broker/protocols/http/amqp_json.h"
#include "broker/protocols/http/arguments.h"
#include "broker/protocols/http/bounds.h"
#include "broker/protocols/http/definition_json.h"
#include "broker/protocols/http/definitions.h"
#include "broker/protocols/http/resources.h"
#include "broker/protocols/http/warning.h"

namespace warren::http {

namespace {

namespace json = boost::json;

// What queues and exchanges have in common.
struct Declaration {
  json::object members;
  bool durable = false, auto_delete = false;
  amqp::FieldTable arguments;
};

std::expected<Declaration, Response> declaration_of(const Request& request) {
  Declaration declaration;
  auto members = members_of(request);
  if (!members) return std::unexpected(members.error());
  declaration.members = *std::move(members);
  const auto durable = flag_of(declaration.members, "durable");
  if (!durable) return std::unexpected(durable.error());
  const auto auto_delete = flag_of(declaration.members, "auto_delete");
  if (!auto_delete) return std::unexpected(auto_delete.error());
  declaration.durable = durable->value_or(false);
  declaration.auto_delete = auto_delete->value_or(false);
  auto table = arguments_of(declaration.members);
  if (!table) return std::unexpected(table.error());
  declaration.arguments = *std::move(table);
  return declaration;
}

bool has_queue(const Definitions& definitions, const Request& request) {
  const auto catalog = definitions.catalog();
  return catalog && catalog->queue(request.at("vhost"), request.at("name")) != nullptr;
}

bool has_exchange(const Definitions& definitions, const Request& request) {
  const auto catalog = definitions.catalog();
  return catalog && catalog->exchange(request.at("vhost"), exchange_named(request.at("name")));
}

Response put_response(bool was_there) {
  return Response{was_there ? 204u : 201u, nullptr};
}

}  // namespace

boost::asio::awaitable<Response> put_queue(Definitions& definitions, Request request) {
  auto declaration = declaration_of(request);
  if (!declaration) co_return declaration.error();
  const service::QueueDeclaration queue{.name = request.at("name"),
                                        .durable = declaration->durable,
                                        .auto_delete = declaration->auto_delete,
                                        .arguments = std::move(declaration->arguments)};
  const auto change = [&](service::Definer& definer, const service::Settings& settings) {
    const Result<void> good =
        check_definition(settings, "queue.declare", {queue.name}, queue.arguments);
    return good ? definer.declare_queue(queue, unheard) : good;
  };
  Response done = put_response(has_queue(definitions, request));
  const std::string node = text_of(members_of(request).value_or(boost::json::object()), "node");
  if (done.status == 201 && !node.empty() && node != definitions.settings().node_name)
    done = with_warning(done,
                        "\"node\" is passed over: a durable queue is led where its group is, and "
                        "any other by the node that is asked");
  co_return co_await act(definitions, std::move(request), change, done);
}

boost::asio::awaitable<Response> delete_queue(Definitions& definitions, Request request) {
  if (!has_queue(definitions, request)) co_return not_found();
  const service::QueueDeletion deletion{request.at("name"),
                                        request.query_value("if-unused") == "true",
                                        request.query_value("if-empty") == "true"};
  const auto change = [&](service::Definer& definer, const service::Settings&) {
    const Result<void> good = check_names({deletion.name});
    return good ? definer.delete_queue(deletion, unheard) : good;
  };
  co_return co_await act(definitions, std::move(request), change, {204, nullptr});
}

boost::asio::awaitable<Response> delete_contents(Definitions& definitions, Request request) {
  if (!has_queue(definitions, request)) co_return not_found();
  const auto change = [name = request.at("name")](service::Definer& definer,
                                                  const service::Settings&) {
    const Result<void> good = check_names({name});
    return good ? definer.purge_queue(name, unheard) : good;
  };
  co_return co_await act(definitions, std::move(request), change, {204, nullptr});
}

boost::asio::awaitable<Response> put_exchange(Definitions& definitions, Request request) {
  auto declaration = declaration_of(request);
  if (!declaration) co_return declaration.error();
  const auto internal = flag_of(declaration->members, "internal");
  if (!internal) co_return internal.error();
  const bool has_type = declaration->members.contains("type");
  const service::ExchangeDeclaration exchange{
      .name = exchange_named(request.at("name")),
      .type = has_type ? text_of(declaration->members, "type") : "direct",
      .durable = declaration->durable,
      .auto_delete = declaration->auto_delete,
      .internal = internal->value_or(false),
      .arguments = std::move(declaration->arguments)};
  const auto change = [&](service::Definer& definer, const service::Settings& settings) {
    const Result<void> good = check_definition(settings, "exchange.declare",
                                               {exchange.name, exchange.type}, exchange.arguments);
    return good ? definer.declare_exchange(exchange, unheard) : good;
  };
  const Response done = put_response(has_exchange(definitions, request));
  co_return co_await act(definitions, std::move(request), change, done);
}

boost::asio::awaitable<Response> delete_exchange(Definitions& definitions, Request request) {
  if (!has_exchange(definitions, request)) co_return not_found();
  const std::string name = exchange_named(request.at("name"));
  const bool if_unused = request.query_value("if-unused") == "true";
  const auto change = [&](service::Definer& definer, const service::Settings&) {
    const Result<void> good = check_names({name});
    return good ? definer.delete_exchange(name, if_unused, unheard) : good;
  };
  co_return co_await act(definitions, std::move(request), change, {204, nullptr});
}

}  // namespace warren::http
