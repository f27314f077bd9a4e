#include "broker/protocols/http/cluster/members.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "broker/config/settings.h"
#include "broker/config/values.h"
#include "broker/json/fields.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/body.h"
#include "broker/protocols/http/catalog_change.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/http/warning.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

constexpr std::size_t max_names = 100;

// The catalog learns of a failure late, and without a quorum not at all.
const char* state_of(const catalog::NodeInfo& node, bool is_down) {
  if (node.away()) return "away";
  return node.leaving ? "leaving" : node.drained() ? "drained" : is_down ? "down" : "running";
}

json::value estimate_json(std::optional<std::uint64_t> estimate) {
  return estimate ? json::value(*estimate) : json::value();
}

bool is_unreachable_from(const Context& context, const inspect::Liveness& node) {
  return !node.running && node.node != context.settings.node_name;
}

json::object member_json(const catalog::NodeInfo& node, const catalog::Roster& roster, bool is_down,
                         const inspect::CatchUpState& catch_up) {
  const auto moves = [&](const catalog::GroupInfo& group) {
    return group.changed && !group.settled && group.names(node.id);
  };
  const auto* seat = roster.groups.front().desired_on(node.id);
  return {{"name", node.name},
          {"id", node.id.value},
          {"as_of", roster.layout.changed.value},
          {"state", state_of(node, is_down)},
          {"leaving", node.leaving},
          {"address", node.address},
          {"zone", node.description ? node.description->zone : ""},
          {"voter", seat != nullptr && seat->voter},
          {"copies", roster.replicas_on(node.id)},
          {"moving", std::ranges::count_if(roster.groups, moves)},
          {"remaining_bytes", estimate_json(catch_up.remaining_bytes)},
          {"remaining_seconds", estimate_json(catch_up.remaining_seconds)},
          {"catch_up_rate", catch_up.rate == 0 ? json::value() : json::value(catch_up.rate)}};
}

std::optional<std::string> why_not_to_forget(const std::vector<NodeId>& nodes,
                                             const Losses& losses) {
  for (const NodeId node : nodes)
    if (const auto* info = losses.catalog->node(node);
        info && std::ranges::count(losses.survivors, node) != 0)
      return fmt::format("{0} is running: use 'warrenctl leave {0}', or stop it first", info->name);
  if (losses.groups.empty()) return std::nullopt;
  std::string text = fmt::format(
      "{} groups have no majority of their replicas (no quorum): start the nodes that are down, or "
      "use 'warrenctl force_recovery' if they are permanently lost. These queues are unavailable:",
      losses.groups.size());
  std::size_t count = 0;
  losses.catalog->for_each_queue([&](const catalog::QueueInfo& queue) {
    if (losses.groups.contains(queue.group) && count++ < max_names)
      text += fmt::format("\n  '{}' in vhost '{}'", queue.name, queue.vhost);
  });
  if (count > max_names) text += fmt::format("\n  and {} more", count - max_names);
  return count == 0 ? text + " none" : text;
}

awaitable<Response> get_members(Context& context, Request request) {
  if (!request.is_monitor()) co_return not_authorised("Not monitor user");
  const auto catalog = context.catalog();
  const catalog::Roster roster = catalog ? catalog->roster() : catalog::Roster();
  if (roster.nodes.empty())
    co_return refusal({ReplyCode::internal_error, "this node has not joined a cluster yet"});
  const auto probed = co_await collect<inspect::Liveness>(context.inspector, "");
  auto nodes = roster.nodes;
  std::ranges::sort(nodes, {}, &catalog::NodeInfo::name);
  json::array rows;
  for (const catalog::NodeInfo& node : nodes) {
    const auto at = std::ranges::find(probed, node.name, &inspect::Liveness::node);
    rows.push_back(at == probed.end() ? member_json(node, roster, false, {})
                                      : member_json(node, roster, is_unreachable_from(context, *at),
                                                    at->catch_up));
  }
  co_return list_response(request, std::move(rows));
}

awaitable<Response> post_leave(Context& context, Request request) {
  const auto catalog = context.catalog();
  if (auto refused = refuse_layout(catalog.get())) co_return *std::move(refused);
  const auto nodes = requested_nodes(request, *catalog);
  if (!nodes) co_return nodes.error();
  co_return co_await answer_change(context, request,
                                   catalog::SetLeaving{*nodes, request.path.back() != "stay"});
}

// A node that joins adds groups, which seem to lack a quorum until their replicas exist.
awaitable<Result<Losses>> fetch_lasting_losses(Context& context) {
  auto losses = co_await fetch_losses(context);
  if (!losses || losses->groups.empty()) co_return losses;
  boost::asio::steady_timer timer(co_await boost::asio::this_coro::executor,
                                  std::chrono::seconds(2));
  co_await timer.async_wait(boost::asio::use_awaitable);
  co_return co_await fetch_losses(context);
}

awaitable<Response> post_forget(Context& context, Request request) {
  const auto losses = co_await fetch_lasting_losses(context);
  if (!losses) co_return refusal(losses.error());
  const auto nodes = requested_nodes(request, *losses->catalog);
  if (!nodes) co_return nodes.error();
  if (const auto why = why_not_to_forget(*nodes, *losses)) co_return bad_request(*why);
  co_return co_await answer_change(context, request, catalog::SetLeaving{*nodes});
}

// Draining is not refused, because it precedes the stop of a whole cluster too.
std::string drain_warning(const catalog::Snapshot& catalog, std::string_view name) {
  const catalog::NodeInfo* drained = catalog.node(name);
  if (drained == nullptr) return {};
  const catalog::Roster roster = catalog.roster();
  const auto serves = [&](const catalog::NodeInfo& node) {
    return node.id != drained->id && !node.away() && !node.drained();
  };
  if (std::ranges::none_of(roster.nodes, serves))
    return "no other node serves clients, so none can connect until a node is revived or restarted";
  const auto needs_it = [&](const catalog::GroupInfo& group) {
    const auto* seat = group.desired_on(drained->id);
    std::size_t voters = 0, others = 0;
    for (const auto& member : group.desired) {
      const catalog::NodeInfo* node = roster.node(member.node);
      if (member.voter) ++voters;
      if (member.voter && &member != seat && node != nullptr && !node->away()) ++others;
    }
    return seat != nullptr && seat->voter && others <= voters / 2;
  };
  if (std::ranges::none_of(roster.groups, needs_it)) return {};
  return "the quorum needs this node. It still votes while it is drained, but stopping it "
         "interrupts the clients of the other nodes";
}

awaitable<Response> post_drain(Context& context, Request request) {
  const auto members = members_of(request);
  if (!members) co_return members.error();
  const bool drained = request.path.back() == "drain";
  const std::string& own = context.settings.node_name;
  const std::string name = members->contains("node") ? json_util::text_at(*members, "node") : own;
  const auto catalog = context.catalog();
  if (catalog && name != own)
    if (const auto node = node_named(*catalog, name); !node) co_return node.error();
  Response response;
  if (name == own)
    response = co_await answer_when_done(
        std::bind_front(&NodeControl::set_drained, &context.control, drained));
  else
    response = co_await answer_when_done(std::bind_front(context.set_drained, name, drained));
  const std::string warning = drained && catalog ? drain_warning(*catalog, name) : "";
  co_return warning.empty() ? response : with_warning(response, warning);
}

awaitable<Response> post_join(Context& context, Request request) {
  const auto members = members_of(request);
  if (!members) co_return members.error();
  const auto seed = config::parse_seed(json_util::text_at(*members, "node"));
  if (!seed) co_return bad_request(seed.error());
  co_return co_await answer_when_done(
      std::bind_front(&NodeControl::join, &context.control, seed->text()));
}

}  // namespace

awaitable<Result<Losses>> fetch_losses(Context& context) {
  return await_done<Losses>(std::bind_front(&NodeControl::assess_losses, &context.control));
}

std::expected<std::vector<NodeId>, Response> requested_nodes(const Request& request,
                                                             const catalog::Snapshot& catalog) {
  auto members = members_of(request);
  if (!members) return std::unexpected(members.error());
  const json::array* names = (*members)["nodes"].if_array();
  if (names == nullptr || names->empty() || !std::ranges::all_of(*names, &json::value::is_string))
    return std::unexpected(bad_request("nodes must be an array of names"));
  std::vector<NodeId> nodes;
  for (const json::value& name : *names) {
    const auto node = node_named(catalog, name.get_string());
    if (!node) return std::unexpected(node.error());
    nodes.push_back(*node);
  }
  return nodes;
}

std::expected<NodeId, Response> node_named(const catalog::Snapshot& catalog,
                                           std::string_view name) {
  if (const catalog::NodeInfo* node = catalog.node(name)) return node->id;
  std::vector<std::string> names;
  catalog.for_each_node([&names](const catalog::NodeInfo& node) { names.push_back(node.name); });
  return std::unexpected(bad_request(fmt::format(
      "'{}' is not a member of the cluster. Its members are {}", name, fmt::join(names, ", "))));
}

awaitable<std::set<std::string>> unreachable_nodes(Context& context) {
  std::set<std::string> names;
  for (const auto& node : co_await collect<inspect::Liveness>(context.inspector, ""))
    if (is_unreachable_from(context, node)) names.insert(node.node);
  co_return names;
}

std::optional<Response> refuse_layout(const catalog::Snapshot* catalog) {
  if (catalog == nullptr)
    return refusal({ReplyCode::internal_error, "this node has not joined a cluster yet"});
  return std::nullopt;
}

std::span<const Route> member_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "warren/members", get_members, Access::login},
      {"POST", "warren/members/join", post_join, Access::administrator, Quorum::not_needed},
      {"POST", "warren/members/leave", post_leave, Access::administrator},
      {"POST", "warren/members/stay", post_leave, Access::administrator},
      {"POST", "warren/members/forget", post_forget, Access::administrator},
      {"POST", "warren/members/drain", post_drain, Access::administrator, Quorum::not_needed},
      {"POST", "warren/members/revive", post_drain, Access::administrator, Quorum::not_needed},
  });
  return routes;
}

}  // namespace warren::http
