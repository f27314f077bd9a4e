#include "broker/protocols/http/counters.h"

#include <algorithm>

#include "broker/protocols/http/collect.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/warning.h"

namespace warren::http {

namespace {

using boost::asio::awaitable;

// As in RabbitMQ, a node that does not run is not found.
awaitable<Response> reset(Definitions& definitions, metrics::Resettable what, Request request) {
  const std::string node = request.at("node");
  const auto done = co_await await_value<std::vector<std::string>>(
      [&](auto tell) { definitions.inspector().reset(what, node, std::move(tell)); });
  Response answer{204, nullptr};
  if (!node.empty()) co_return done.empty() ? not_found() : answer;
  if (done.empty()) co_return refusal({ReplyCode::internal_error, "no node has answered"});
  definitions.catalog()->for_each_node([&](const catalog::NodeInfo& other) {
    if (std::ranges::count(done, other.name) == 0)
      answer = with_warning(std::move(answer), other.name + " is silent, and may keep its counts");
  });
  co_return answer;
}

}  // namespace

awaitable<Response> get_auth_attempts(inspect::Inspector& inspector, Request request) {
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

awaitable<Response> get_message_sizes(inspect::Inspector& inspector, Request request) {
  if (!request.is_monitor()) co_return not_authorised("Not monitor user");
  const inspect::Scope scope("", inspect::Sampling());
  const auto nodes = co_await collect<inspect::Node>(inspector, scope);
  boost::json::array rows;
  for (std::size_t i = 0; i <= metrics::body_bounds.size(); ++i) {
    std::uint64_t count = 0;
    for (const inspect::Node& node : nodes)
      if (i < node.more.body_sizes.size()) count += node.more.body_sizes[i];
    boost::json::object row{{"up_to", nullptr}, {"count", count}};
    if (i < metrics::body_bounds.size()) row["up_to"] = metrics::body_bounds[i];
    rows.push_back(std::move(row));
  }
  Response answer = list_response(request, std::move(rows));
  for (const inspect::Node& node : nodes)
    if (node.more.body_sizes.empty())
      answer = with_warning(std::move(answer), node.name + " is silent, and is not counted");
  co_return answer;
}

awaitable<Response> reset_auth_attempts(Definitions& definitions, Request request) {
  return reset(definitions, metrics::Resettable::logins, std::move(request));
}

awaitable<Response> reset_statistics(Definitions& definitions, Request request) {
  return reset(definitions, metrics::Resettable::statistics, std::move(request));
}

}  // namespace warren::http
