// /api/warren/members and /api/warren/recovery: nodes that come and go. docs/cluster.md
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>

#include "broker/config/values.h"
#include "broker/protocols/http/await_done.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/node_control.h"
#include "broker/protocols/http/resources.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

constexpr std::size_t most_names = 100;

awaitable<Result<Losses>> survey(Definitions& definitions) {
  return await_done<Losses>(std::bind_front(&NodeControl::survey, &definitions.control()));
}

const char* state_of(const catalog::NodeInfo& node) {
  if (node.away()) return "away";
  return node.leaving ? "leaving" : node.drained() ? "drained" : "running";
}

json::object member_json(const catalog::NodeInfo& node, const catalog::Roster& roster) {
  const auto moves = [&](const catalog::GroupInfo& group) {
    return group.changed && !group.settled && group.names(node.id);
  };
  const auto* seat = roster.groups.front().desired_on(node.id);
  return {{"name", node.name},
          {"id", node.id.value},
          {"as_of", roster.layout.changed.value},
          {"state", state_of(node)},
          {"leaving", node.leaving},
          {"address", node.address},
          {"zone", node.description ? node.description->zone : ""},
          {"voter", seat != nullptr && seat->voter},
          {"copies", roster.copies_on(node.id)},
          {"moving", std::ranges::count_if(roster.groups, moves)}};
}

// Of the request's array "nodes".
std::expected<std::vector<NodeId>, Response> nodes_of(const Request& request,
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

std::string what_is_missing(Stamp survived) {
  if (!survived) return "everything";
  return fmt::format("what came after {:%F %T} UTC",
                     fmt::gmtime(static_cast<std::time_t>(survived.value / 1000)));
}

std::optional<std::string> why_not_to_forget(const std::vector<NodeId>& nodes,
                                             const Losses& losses) {
  for (const NodeId node : nodes)
    if (const auto* info = losses.catalog->node(node);
        info && std::ranges::count(losses.survivors, node) != 0)
      return fmt::format("{0} is running: use 'warrenctl leave {0}', or stop it first", info->name);
  if (losses.groups.empty()) return std::nullopt;
  std::string text = fmt::format(
      "{} groups have no majority: start the nodes that are away, or use 'warrenctl "
      "force_recovery' if they are lost for good. These queues wait:",
      losses.groups.size());
  std::size_t count = 0;
  losses.catalog->for_each_queue([&](const catalog::QueueInfo& queue) {
    if (losses.groups.contains(queue.group) && count++ < most_names)
      text += fmt::format("\n  '{}' in vhost '{}'", queue.name, queue.vhost);
  });
  if (count > most_names) text += fmt::format("\n  and {} more", count - most_names);
  return count == 0 ? text + " none" : text;
}

}  // namespace

std::expected<NodeId, Response> node_named(const catalog::Snapshot& catalog,
                                           std::string_view name) {
  if (const catalog::NodeInfo* node = catalog.node(name)) return node->id;
  std::vector<std::string> names;
  catalog.for_each_node([&names](const catalog::NodeInfo& node) { names.push_back(node.name); });
  return std::unexpected(bad_request(
      fmt::format("'{}' is no member of the cluster, which has {}", name, fmt::join(names, ", "))));
}

std::optional<Response> refuse_layout(const catalog::Snapshot* catalog) {
  if (catalog == nullptr) return refusal({ReplyCode::internal_error, "it is in no cluster yet"});
  if (catalog->allows(catalog::layout_level)) return std::nullopt;
  return bad_request(
      "the cluster still keeps to what older programs can read: run 'warrenctl enable_feature_flag "
      "all' first");
}

awaitable<Response> get_members(Definitions& definitions, Request request) {
  if (!request.is_monitor()) co_return not_authorised("Not monitor user");
  const auto catalog = definitions.catalog();
  const catalog::Roster roster = catalog ? catalog->roster() : catalog::Roster();
  if (roster.nodes.empty())
    co_return refusal({ReplyCode::internal_error, "it knows no cluster yet"});
  json::array rows;
  for (const catalog::NodeInfo& node : roster.nodes)
    rows.push_back(member_json(node, roster));
  co_return list_response(request, std::move(rows));
}

awaitable<Response> post_leave(Definitions& definitions, Request request) {
  const auto catalog = definitions.catalog();
  if (auto refused = refuse_layout(catalog.get())) co_return *std::move(refused);
  const auto nodes = nodes_of(request, *catalog);
  if (!nodes) co_return nodes.error();
  co_return co_await answer_change(definitions,
                                   catalog::SetLeaving{*nodes, request.path.back() != "stay"});
}

awaitable<Response> post_forget(Definitions& definitions, Request request) {
  const auto losses = co_await survey(definitions);
  if (!losses) co_return refusal(losses.error());
  const auto nodes = nodes_of(request, *losses->catalog);
  if (!nodes) co_return nodes.error();
  if (const auto why = why_not_to_forget(*nodes, *losses)) co_return bad_request(*why);
  if (losses->catalog->allows(catalog::layout_level))
    co_return co_await answer_change(definitions, catalog::SetLeaving{*nodes});
  for (const NodeId node : *nodes) {
    Response answer = co_await answer_change(definitions, catalog::ForgetNode{node});
    if (answer.status >= 300) co_return answer;
  }
  co_return Response{204, nullptr};
}

awaitable<Response> post_drain(Definitions& definitions, Request request) {
  return answer_when_done(std::bind_front(&NodeControl::set_drained, &definitions.control(),
                                          request.path.back() == "drain"));
}

awaitable<Response> post_join(Definitions& definitions, Request request) {
  const auto members = members_of(request);
  if (!members) co_return members.error();
  const auto seed = config::parse_seed(text_of(*members, "node"));
  if (!seed) co_return bad_request(seed.error());
  co_return co_await answer_when_done(
      std::bind_front(&NodeControl::join, &definitions.control(), seed->text()));
}

awaitable<Response> get_recovery(Definitions& definitions, Request) {
  const auto losses = co_await survey(definitions);
  if (!losses) co_return refusal(losses.error());
  json::array nodes, lost, queues;
  losses->catalog->for_each_node([&](const catalog::NodeInfo& node) {
    (std::ranges::count(losses->survivors, node.id) != 0 ? nodes : lost).emplace_back(node.name);
  });
  losses->catalog->for_each_queue([&](const catalog::QueueInfo& queue) {
    if (const auto at = losses->groups.find(queue.group); at != losses->groups.end())
      queues.push_back(json::object{
          {"vhost", queue.vhost}, {"name", queue.name}, {"may_miss", what_is_missing(at->second)}});
  });
  json::object out{{"cluster_name", losses->catalog->cluster_name()},
                   {"needed", !losses->groups.empty()},
                   {"nodes", std::move(nodes)},
                   {"lost", std::move(lost)},
                   {"queues", std::move(queues)}};
  if (const auto at = losses->groups.find(catalog_group_id); at != losses->groups.end())
    out["definitions_may_miss"] = what_is_missing(at->second);
  co_return Response{200, std::move(out)};
}

awaitable<Response> post_recovery(Definitions& definitions, Request request) {
  const auto members = members_of(request);
  if (!members) co_return members.error();
  const auto losses = co_await survey(definitions);
  if (!losses) co_return refusal(losses.error());
  if (text_of(*members, "cluster_name") != losses->catalog->cluster_name())
    co_return bad_request("that is not the cluster's name: nothing was changed");
  auto nodes = nodes_of(request, *losses->catalog);
  if (!nodes) co_return nodes.error();
  // Nodes that joined later than this one's catalog knows have no name here.
  for (const NodeId node : losses->survivors)
    if (losses->catalog->node(node) == nullptr) nodes->push_back(node);
  std::ranges::sort(*nodes);
  co_return co_await answer_when_done(
      std::bind_front(&NodeControl::recover, &definitions.control(), *nodes));
}

}  // namespace warren::http
