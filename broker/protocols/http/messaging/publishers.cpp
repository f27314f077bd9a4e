// The last sequence number that a queue has from each deduplicating publisher, so that one that
// lost its confirms can resume. A Warren extension.
#include <array>
#include <boost/asio/awaitable.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <span>
#include <string>
#include <utility>

#include "broker/inspect/inspector.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/request.h"
#include "broker/protocols/http/routes.h"

namespace warren::http {

namespace {

using boost::asio::awaitable;

awaitable<Response> get_publishers(inspect::Inspector& inspector, Request request) {
  const std::string vhost = request.at("vhost"), queue = request.at("queue");
  const auto found = co_await await_value<inspect::Publishers>(
      [&](auto done) { inspector.publishers(vhost, queue, std::move(done)); });
  if (!found.queue_exists) co_return not_found();
  if (!found.leader_answered)
    co_return error_response(503, "service_unavailable", "the queue's leader does not answer");
  boost::json::array rows;
  for (const inspect::Publisher& row : found.rows)
    rows.push_back(boost::json::object{{"publisher", row.publisher}, {"sequence", row.sequence}});
  co_return list_response(request, std::move(rows));
}

}  // namespace

std::span<const Route> publisher_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "queues/:vhost/:queue/publishers", get_publishers, Access::vhost},
  });
  return routes;
}

}  // namespace warren::http
