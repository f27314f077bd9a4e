#include "broker/protocols/http/cluster/statistics.h"

#include <algorithm>
#include <array>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "broker/inspect/inspector.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/catalog_change.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/http/warning.h"

namespace warren::http {

namespace {

using boost::asio::awaitable;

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
      answer = with_warning(std::move(answer), node.name + " did not answer, and is not counted");
  co_return answer;
}

awaitable<Response> reset_statistics(Context& context, Request request) {
  return reset_counters(context, metrics::Resettable::statistics, std::move(request));
}

}  // namespace

// As in RabbitMQ, a node that is not running gives 404.
awaitable<Response> reset_counters(Context& context, metrics::Resettable what, Request request) {
  const std::string node = request.at("node");
  const auto done = co_await await_value<std::vector<std::string>>(
      [&](auto done) { context.inspector.reset(what, node, std::move(done)); });
  Response answer{204, nullptr};
  if (!node.empty()) co_return done.empty() ? not_found() : answer;
  if (done.empty()) co_return refusal({ReplyCode::internal_error, "no node has answered"});
  context.catalog()->for_each_node([&](const catalog::NodeInfo& other) {
    if (std::ranges::count(done, other.name) == 0)
      answer = with_warning(std::move(answer),
                            other.name + " did not answer, so its counters may not be reset");
  });
  co_return answer;
}

std::span<const Route> statistics_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "warren/message-sizes", get_message_sizes, Access::login},
      {"DELETE", "reset", reset_statistics, Access::administrator, Quorum::not_needed},
      {"DELETE", "reset/:node", reset_statistics, Access::administrator, Quorum::not_needed},
  });
  return routes;
}

}  // namespace warren::http
