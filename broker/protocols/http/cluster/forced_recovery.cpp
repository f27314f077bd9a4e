// /api/warren/recovery: shows what a forced recovery would lose, and starts one. See
// docs/operate/quorum-loss.md.
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <boost/asio/awaitable.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <functional>
#include <span>
#include <string>
#include <utility>

#include "broker/catalog/restored_cluster.h"
#include "broker/json/fields.h"
#include "broker/protocols/http/body.h"
#include "broker/protocols/http/catalog_change.h"
#include "broker/protocols/http/cluster/members.h"
#include "broker/protocols/http/cluster/node_control.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/request.h"
#include "broker/protocols/http/routes.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

std::string what_is_missing(const catalog::Snapshot& catalog, Stamp survived) {
  if (!survived) return "everything";
  survived = catalog::standstills(catalog).to_wall(survived);
  return fmt::format("changes made after {:%F %T} UTC",
                     fmt::gmtime(static_cast<std::time_t>(survived.value / 1000)));
}

awaitable<Response> get_recovery(Context& context, Request) {
  const auto losses = co_await fetch_losses(context);
  if (!losses) co_return refusal(losses.error());
  json::array nodes, lost, queues;
  losses->catalog->for_each_node([&](const catalog::NodeInfo& node) {
    (std::ranges::count(losses->survivors, node.id) != 0 ? nodes : lost).emplace_back(node.name);
  });
  losses->catalog->for_each_queue([&](const catalog::QueueInfo& queue) {
    if (const auto at = losses->groups.find(queue.group); at != losses->groups.end())
      queues.push_back(json::object{{"vhost", queue.vhost},
                                    {"name", queue.name},
                                    {"may_miss", what_is_missing(*losses->catalog, at->second)}});
  });
  json::object out{{"cluster_name", losses->catalog->cluster_name()},
                   {"needed", !losses->groups.empty()},
                   {"nodes", std::move(nodes)},
                   {"lost", std::move(lost)},
                   {"queues", std::move(queues)}};
  if (const auto at = losses->groups.find(catalog_group_id); at != losses->groups.end())
    out["definitions_may_miss"] = what_is_missing(*losses->catalog, at->second);
  co_return Response{200, std::move(out)};
}

awaitable<Response> post_recovery(Context& context, Request request) {
  const auto members = members_of(request);
  if (!members) co_return members.error();
  const auto losses = co_await fetch_losses(context);
  if (!losses) co_return refusal(losses.error());
  if (json_util::text_at(*members, "cluster_name") != losses->catalog->cluster_name())
    co_return bad_request("the given name is not the cluster's name: nothing was changed");
  auto nodes = requested_nodes(request, *losses->catalog);
  if (!nodes) co_return nodes.error();
  // Nodes that joined after this node's last catalog update cannot be named, so add them.
  for (const NodeId node : losses->survivors)
    if (losses->catalog->node(node) == nullptr) nodes->push_back(node);
  std::ranges::sort(*nodes);
  co_return co_await answer_when_done(
      std::bind_front(&NodeControl::recover, &context.control, *nodes));
}

}  // namespace

std::span<const Route> forced_recovery_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "warren/recovery", get_recovery, Access::administrator},
      {"POST", "warren/recovery", post_recovery, Access::administrator, Quorum::not_needed},
  });
  return routes;
}

}  // namespace warren::http
