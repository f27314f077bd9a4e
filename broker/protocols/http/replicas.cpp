// RabbitMQ's addresses for the replicas of queues, in the terms of /api/warren/copies.
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include "broker/protocols/http/resources.h"

namespace warren::http {

namespace {

using boost::asio::awaitable;

// The parts of the address join the body.
awaitable<Response> steer(Definitions& definitions, Request request) {
  auto asked = members_of(request);
  if (!asked) co_return asked.error();
  for (const auto& [name, value] : request.part)
    (*asked)[name] = value;
  request.body = boost::json::serialize(*asked);
  request.part["what"] = request.method == "DELETE" ? "delete" : "add";
  const Response answer = co_await post_copies(definitions, std::move(request));
  co_return answer.status >= 300 ? answer : Response{204, nullptr};
}

bool has_queue(const Definitions& definitions, const Request& request) {
  const auto catalog = definitions.catalog();
  return catalog && catalog->queue(request.at("vhost"), request.at("queue")) != nullptr;
}

}  // namespace

awaitable<Response> change_replica(Definitions& definitions, Request request) {
  if (!has_queue(definitions, request)) co_return not_found();
  co_return co_await steer(definitions, std::move(request));
}

awaitable<Response> change_replicas_of_node(Definitions& definitions, Request request) {
  return steer(definitions, std::move(request));
}

// Scripts for RabbitMQ 3 ask for mirrors to be synchronised. Copies do that by themselves.
awaitable<Response> post_queue_action(Definitions& definitions, Request request) {
  if (!has_queue(definitions, request)) co_return not_found();
  const auto asked = members_of(request);
  if (!asked) co_return asked.error();
  const std::string action = text_of(*asked, "action");
  if (action == "sync" || action == "cancel_sync") co_return Response{204, nullptr};
  co_return bad_request("unknown action '" + action + "': there are sync and cancel_sync");
}

}  // namespace warren::http
