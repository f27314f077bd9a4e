// /api/deprecated-features: the features that RabbitMQ has deprecated, and whether each works in
// Warren.
#include <array>
#include <boost/asio/awaitable.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <span>
#include <string_view>
#include <utility>

#include "broker/protocols/http/context.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/request.h"
#include "broker/protocols/http/routes.h"

namespace warren::http {

namespace {

using boost::asio::awaitable;

struct Feature {
  std::string_view name;
  bool supported = false;
  std::string_view description;
};

constexpr std::array features{
    Feature{"classic_queue_mirroring", false, "Every durable queue is replicated by Raft instead"},
    Feature{"global_qos", true, "A prefetch limit for a whole channel"},
    Feature{"management_metrics_collection", true, "Rates and samples in the HTTP API"},
    Feature{"queue_master_locator", true, "The argument is read as x-queue-leader-locator"},
    Feature{"ram_node_type", false, "Every node keeps the definitions on disk"},
    Feature{"transient_nonexcl_queues", true, "Queues that are neither durable nor exclusive"}};

awaitable<Response> get_deprecated_features(Context&, Request request) {
  boost::json::array rows;
  for (const Feature& feature : features)
    rows.push_back(boost::json::object{
        {"name", feature.name},
        {"desc", feature.description},
        {"deprecation_phase", feature.supported ? "permitted_by_default" : "removed"},
        {"state", feature.supported ? "permitted" : "denied"},
        {"doc_url", ""},
        {"provided_by", "rabbit"}});
  co_return list_response(request, std::move(rows));
}

// Warren does not track which deprecated features are in use.
awaitable<Response> get_used_deprecated_features(Context&, Request request) {
  co_return list_response(request, {});
}

}  // namespace

std::span<const Route> deprecated_feature_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "deprecated-features", get_deprecated_features, Access::login},
      {"GET", "deprecated-features/used", get_used_deprecated_features, Access::login},
  });
  return routes;
}

}  // namespace warren::http
