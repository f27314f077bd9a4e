#include "broker/protocols/http/auth_attempts.h"

#include <algorithm>

#include "broker/protocols/http/collect.h"
#include "broker/protocols/http/listing.h"

namespace warren::http {

boost::asio::awaitable<Response> get_auth_attempts(inspect::Inspector& inspector, Request request) {
  if (!request.is_monitor()) co_return not_authorised("Not monitor user");
  const inspect::Scope scope("", inspect::Sampling());
  const auto nodes = co_await collect<inspect::Node>(inspector, scope);
  const auto node = std::ranges::find(nodes, request.at("node"), &inspect::Node::name);
  if (node == nodes.end()) co_return not_found();
  boost::json::array rows;
  // RabbitMQ does not count by source either, unless it is told to.
  if (request.path.size() > 3) co_return list_response(request, std::move(rows));
  for (const auto& [protocol, logins] :
       {std::pair("amqp091", node->more.amqp_logins), std::pair("http", node->more.http_logins)})
    rows.push_back(boost::json::object{{"protocol", protocol},
                                       {"auth_attempts", logins.succeeded + logins.failed},
                                       {"auth_attempts_failed", logins.failed},
                                       {"auth_attempts_succeeded", logins.succeeded}});
  co_return list_response(request, std::move(rows));
}

}  // namespace warren::http
