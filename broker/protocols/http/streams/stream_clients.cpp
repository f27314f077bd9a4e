// /api/stream/publishers and /api/stream/consumers, also those of one connection. As in RabbitMQ,
// only monitors see the rows of other users.
#include <algorithm>
#include <array>
#include <boost/asio/awaitable.hpp>
#include <boost/json/object.hpp>
#include <span>
#include <string>
#include <utility>

#include "broker/inspect/inspector.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/background_listing.h"
#include "broker/protocols/http/messaging/arguments.h"
#include "broker/protocols/http/messaging/connections.h"
#include "broker/protocols/http/messaging/unanswered_nodes.h"
#include "broker/protocols/http/request.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/http/stats.h"
#include "broker/protocols/http/streams/lag_json.h"
#include "broker/protocols/http/visibility.h"
#include "broker/runtime/system_clock.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

json::object stream_client_fields(const auto& row) {
  json::object connection = peer_json(row.connection);
  connection["user"] = row.user;
  connection["node"] = row.node;
  return {{"queue", json::object{{"name", row.queue}, {"vhost", row.vhost}}},
          {"connection_details", std::move(connection)}};
}

json::object stream_client_json(const inspect::LogPublisher& row, const metrics::Moments& moments) {
  json::object out = stream_client_fields(row);
  out["publisher_id"] = row.id;
  out["reference"] = row.reference;
  put_count(out, "published", row.flow, inspect::LogFlow::published, moments);
  put_count(out, "confirmed", row.flow, inspect::LogFlow::confirmed, moments);
  put_count(out, "errored", row.flow, inspect::LogFlow::errored, moments);
  return out;
}

json::object stream_client_json(const inspect::LogSubscription& row,
                                const metrics::Moments& moments) {
  json::object out = stream_client_fields(row);
  out["subscription_id"] = row.id;
  out["credits"] = row.credits;
  put_count(out, "consumed", row.flow, inspect::LogFlow::consumed, moments);
  put_consumer_lag(out, row.lag.unsent);
  out["offset"] = row.lag.unsent.offset.value_or(0);  // never null in RabbitMQ
  out["active"] = row.position.active;
  out["activity_status"] = std::string(row.activity_status());
  out["properties"] = arguments_json(row.properties);
  return out;
}

// Checks the connection or the stream that the path names, if it names one.
awaitable<bool> has_stream_client_owner(Context& context, const Request& request,
                                        const Visible& visible, UnansweredNodes& unanswered) {
  const std::string vhost = request.at("vhost");
  if (request.part.contains("stream")) {
    const auto catalog = context.catalog();
    co_return catalog && catalog->queue(vhost, request.at("stream")) != nullptr;
  }
  if (!request.part.contains("name")) co_return true;
  inspect::Scope scope(vhost);
  scope.on_unanswered = unanswered.recorder();
  const auto connections = co_await collect<inspect::Connection>(context.inspector, scope);
  co_return std::ranges::any_of(connections, [&](const inspect::Connection& row) {
    return row.name == request.at("name") && row.protocol == inspect::log_client_protocol &&
           visible.user(row.user);
  });
}

template <typename Row>
awaitable<Response> get_stream_clients(Context& context, Request request) {
  const Visible visible = co_await Visible::of(context.inspector, request);
  UnansweredNodes unanswered;
  if (!co_await has_stream_client_owner(context, request, visible, unanswered))
    co_return unanswered.add_warnings(not_found());
  const metrics::Moments moments{metrics::period_at(runtime::wall_ms_now())};
  inspect::Scope scope(request.at("vhost"), inspect::Sampling{.flow = moments});
  scope.queue = request.at("stream");
  scope.on_unanswered = unanswered.recorder();
  auto rows = co_await collect<Row>(context.inspector, scope);
  std::erase_if(rows, [&, name = request.at("name")](const Row& row) {
    return !visible.user(row.user) || (!name.empty() && row.connection != name);
  });
  co_return unanswered.add_warnings(
      co_await list_aside(context.inspector, request, std::move(rows),
                          [moments](const Row& row) { return stream_client_json(row, moments); }));
}

}  // namespace

std::span<const Route> stream_client_routes() {
  static constexpr Handler* publishers = get_stream_clients<inspect::LogPublisher>;
  static constexpr Handler* consumers = get_stream_clients<inspect::LogSubscription>;
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "stream/publishers", publishers, Access::login},
      {"GET", "stream/publishers/:vhost", publishers, Access::visible_vhost},
      {"GET", "stream/publishers/:vhost/:stream", publishers, Access::visible_vhost},
      {"GET", "stream/consumers", consumers, Access::login},
      {"GET", "stream/consumers/:vhost", consumers, Access::visible_vhost},
      {"GET", "stream/connections/:vhost/:name/publishers", publishers, Access::any_vhost},
      {"GET", "stream/connections/:vhost/:name/consumers", consumers, Access::any_vhost},
  });
  return routes;
}

}  // namespace warren::http
