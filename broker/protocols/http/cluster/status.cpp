// One node's state, for `warrenctl status`.
#include <fmt/format.h>

#include <array>
#include <boost/asio/awaitable.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <span>
#include <utility>

#include "broker/catalog/system_exchanges.h"
#include "broker/config/settings.h"
#include "broker/inspect/inspector.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/cluster/nodes.h"
#include "broker/protocols/http/messaging/arguments.h"
#include "broker/protocols/http/request.h"
#include "broker/protocols/http/routes.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

bool has_event_exchange(const Context& context) {
  const auto catalog = context.catalog();
  return catalog &&
         catalog->exchange(context.settings.event_vhost(), catalog::event_exchange) != nullptr;
}

awaitable<Response> get_status(Context& context, Request request) {
  inspect::Inspector& inspector = context.inspector;
  if (!request.is_monitor()) co_return not_authorised("Not monitor user");
  const inspect::Status status = co_await collect_status(inspector);
  const auto partitions = co_await collect<inspect::Partition>(inspector, "");
  json::object self = node_json(status.self);
  self["partitions"] = partitions_json(partitions, status.node);
  if (has_event_exchange(context)) self["event_exchange"] = true;
  co_return Response{
      200, json::object{{"node", status.node},
                        {"cluster_name", status.cluster_name},
                        {"cluster_id", fmt::format("{:016x}", status.cluster_id)},
                        {"version", status.version},
                        {"rabbitmq_version", status.rabbitmq_version},
                        {"data_dir", status.data_dir},
                        {"log_file", status.log_file},
                        {"config_file", status.config_file},
                        {"node_tags", arguments_json(status.node_tags)},
                        {"cluster_tags", arguments_json(status.cluster_tags)},
                        {"serving", status.serving},
                        {"not_serving_reason", status.not_serving_reason},
                        {"alarms", json::array(status.alarms.begin(), status.alarms.end())},
                        {"listeners", listeners_json(status.listeners)},
                        {"totals", json::object{{"connections", status.connections},
                                                {"channels", status.channels},
                                                {"consumers", status.consumers},
                                                {"queues", status.queues},
                                                {"exchanges", status.exchanges}}},
                        {"self", std::move(self)}}};
}

}  // namespace

std::span<const Route> status_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "warren/status", get_status, Access::login},
  });
  return routes;
}

}  // namespace warren::http
