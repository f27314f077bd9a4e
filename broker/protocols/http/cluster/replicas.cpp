// Shows and changes where the replicas and leaders of Raft groups are placed, through
// /api/warren/copies and through RabbitMQ's routes for quorum queues. Operators name queues, but
// all queues of a group move together. See docs/operate/maintenance.md.
#include <array>
#include <boost/asio/awaitable.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <expected>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>

#include "broker/base/result.h"
#include "broker/catalog/snapshot.h"
#include "broker/json/fields.h"
#include "broker/protocols/http/balance/queue_filter.h"
#include "broker/protocols/http/balance/rebalance.h"
#include "broker/protocols/http/body.h"
#include "broker/protocols/http/catalog_change.h"
#include "broker/protocols/http/cluster/members.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/request.h"
#include "broker/protocols/http/routes.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;
using catalog::Steering;

std::optional<Steering> steering_named(const std::string& name) {
  if (name == "add") return Steering::add_member;
  if (name == "delete") return Steering::delete_member;
  if (name == "lead") return Steering::lead;
  if (name == "rebalance") return Steering::rebalance;
  return std::nullopt;
}

// One group, the group of one queue, the groups of the queues that match the patterns, or all.
Result<std::set<GroupId>> groups_of(const json::object& asked, const catalog::Snapshot& catalog) {
  if (asked.contains("group")) {
    const std::uint64_t number = json_util::count_at(asked, "group").value_or(0);
    const GroupId id(static_cast<GroupId::integer_type>(number));
    if (number > 0 && id.value == number && catalog.group(id) != nullptr) return std::set{id};
    return fail(ReplyCode::precondition_failed, "group must be the number of a group of queues");
  }
  if (asked.contains("queue")) {
    const std::string vhost = json_util::text_at(asked, "vhost"),
                      name = json_util::text_at(asked, "queue");
    const catalog::QueueInfo* queue = catalog.queue(vhost, name);
    if (queue != nullptr && !is_local(queue->group)) return std::set{queue->group};
    return fail(ReplyCode::precondition_failed,
                "there is no durable queue '" + name + "' in vhost '" + vhost + "'");
  }
  const auto filter = QueueFilter::of(asked);
  if (!filter) return std::unexpected(filter.error());
  return filter->groups(catalog);
}

awaitable<Response> get_replicas(Context& context, Request request) {
  if (!request.is_monitor()) co_return not_authorised("Not monitor user");
  const auto catalog = context.catalog();
  if (auto refused = refuse_layout(catalog.get())) co_return *std::move(refused);
  json::array rows;
  catalog->for_each_group([&](const catalog::GroupInfo& group) {
    json::array members;
    for (const auto& member : group.desired)
      members.emplace_back(catalog->node(member.node)->name);
    const catalog::NodeInfo& first = *catalog->node(group.desired.front().node);
    rows.push_back(json::object{{"group", group.id.value},
                                {"members", std::move(members)},
                                {"leader", first.away() || first.drained() ? "" : first.name},
                                {"settled", group.settled}});
  });
  co_return list_response(request, std::move(rows));
}

awaitable<Response> post_replicas(Context& context, Request request) {
  const auto steering = steering_named(request.at("what"));
  if (!steering) co_return not_found();
  const auto catalog = context.catalog();
  if (auto refused = refuse_layout(catalog.get())) co_return *std::move(refused);
  const auto asked = members_of(request);
  if (!asked) co_return asked.error();
  const auto node = steering == Steering::rebalance
                        ? NodeId()
                        : node_named(*catalog, json_util::text_at(*asked, "node"));
  if (!node) co_return node.error();
  const auto groups = groups_of(*asked, *catalog);
  if (!groups) co_return refusal(groups.error());
  catalog::SteerGroups command{*steering, {}, *node};
  json::array numbers;
  for (const GroupId id : *groups) {
    if (json_util::text_at(*asked, "strategy") == "even" &&
        catalog->group(id)->desired.size() % 2 != 0)
      continue;
    command.groups.push_back(id);
    numbers.emplace_back(id.value);
  }
  Response answer;
  if (steering == Steering::rebalance)
    answer = co_await rebalance_leaders(context, request, command.groups);
  else
    answer = co_await answer_change(context, request, std::move(command));
  co_return answer.status >= 300 ? answer
                                 : Response{200, json::object{{"groups", std::move(numbers)}}};
}

awaitable<Response> post_rebalance(Context& context, Request request) {
  request.part["what"] = "rebalance";
  const Response answer = co_await post_replicas(context, std::move(request));
  co_return answer.status >= 300 ? answer : Response{204, nullptr};
}

// Forwards to post_replicas(), with the path's parameters added to the body.
awaitable<Response> change_replicas(Context& context, Request request) {
  auto asked = members_of(request);
  if (!asked) co_return asked.error();
  for (const auto& [name, value] : request.part)
    (*asked)[name] = value;
  request.body = boost::json::serialize(*asked);
  request.part["what"] = request.method == "DELETE" ? "delete" : "add";
  const Response answer = co_await post_replicas(context, std::move(request));
  co_return answer.status >= 300 ? answer : Response{204, nullptr};
}

bool queue_exists(const Context& context, const Request& request) {
  const auto catalog = context.catalog();
  return catalog && catalog->queue(request.at("vhost"), request.at("queue")) != nullptr;
}

awaitable<Response> change_replica(Context& context, Request request) {
  if (!queue_exists(context, request)) co_return not_found();
  co_return co_await change_replicas(context, std::move(request));
}

awaitable<Response> change_replicas_of_node(Context& context, Request request) {
  return change_replicas(context, std::move(request));
}

// Scripts for RabbitMQ 3 request the synchronisation of mirrors. Replicas catch up automatically,
// so there is nothing to do.
awaitable<Response> post_queue_action(Context& context, Request request) {
  if (!queue_exists(context, request)) co_return not_found();
  const auto asked = members_of(request);
  if (!asked) co_return asked.error();
  const std::string action = json_util::text_at(*asked, "action");
  if (action == "sync" || action == "cancel_sync") co_return Response{204, nullptr};
  co_return bad_request("unknown action '" + action + "': use sync or cancel_sync");
}

}  // namespace

std::span<const Route> replica_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"POST", "queues/:vhost/:queue/actions", post_queue_action, Access::administrator},
      {"POST", "queues/quorum/:vhost/:queue/replicas/add", change_replica, Access::administrator},
      {"DELETE", "queues/quorum/:vhost/:queue/replicas/delete", change_replica,
       Access::administrator},
      {"POST", "queues/quorum/replicas/on/:node/grow", change_replicas_of_node,
       Access::administrator},
      {"DELETE", "queues/quorum/replicas/on/:node/shrink", change_replicas_of_node,
       Access::administrator},
      {"GET", "warren/copies", get_replicas, Access::login},
      {"POST", "warren/copies/:what", post_replicas, Access::administrator},
      {"POST", "rebalance/queues", post_rebalance, Access::administrator},
  });
  return routes;
}

}  // namespace warren::http
