// /api/warren/copies and /api/rebalance/queues: where the copies and the leaders of groups are
// meant to be. Operators name queues, and all queues of their groups move with them.
// docs/cluster.md
#include <map>
#include <set>

#include "broker/base/pattern.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/resources.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using catalog::Steering;

std::optional<Steering> steering_named(const std::string& name) {
  if (name == "add") return Steering::add_member;
  if (name == "delete") return Steering::delete_member;
  if (name == "lead") return Steering::lead;
  if (name == "rebalance") return Steering::rebalance;
  return std::nullopt;
}

// Of one queue, of those that match the patterns, or all.
Result<std::set<GroupId>> groups_of(const json::object& asked, const catalog::Snapshot& catalog) {
  if (asked.contains("queue")) {
    const std::string vhost = text_of(asked, "vhost"), name = text_of(asked, "queue");
    const catalog::QueueInfo* queue = catalog.queue(vhost, name);
    if (queue != nullptr && !is_local(queue->group)) return std::set{queue->group};
    return fail(ReplyCode::precondition_failed,
                "there is no durable queue '" + name + "' in vhost '" + vhost + "'");
  }
  std::set<GroupId> groups;
  if (!asked.contains("vhost_pattern") && !asked.contains("queue_pattern")) {
    for (GroupId id(1); catalog.group(id) != nullptr; ++id)
      groups.insert(id);
    return groups;
  }
  const auto vhosts = Pattern::compile(text_of(asked, "vhost_pattern"));
  const auto names = Pattern::compile(text_of(asked, "queue_pattern"));
  if (!vhosts || !names) return std::unexpected((vhosts ? names : vhosts).error());
  catalog.visit_queues([&](const catalog::QueueInfo& queue) {
    if (!is_local(queue.group) && !groups.contains(queue.group) && vhosts->found_in(queue.vhost) &&
        names->found_in(queue.name))
      groups.insert(queue.group);
  });
  return groups;
}

}  // namespace

boost::asio::awaitable<Response> get_copies(Definitions& definitions, Request request) {
  if (!request.is_monitor()) co_return not_authorised("Not monitor user");
  const auto catalog = definitions.catalog();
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

boost::asio::awaitable<Response> post_copies(Definitions& definitions, Request request) {
  const auto steering = steering_named(request.at("what"));
  if (!steering) co_return not_found();
  const auto catalog = definitions.catalog();
  if (auto refused = refuse_layout(catalog.get())) co_return *std::move(refused);
  const auto asked = members_of(request);
  if (!asked) co_return asked.error();
  const auto node =
      steering == Steering::rebalance ? NodeId() : node_named(*catalog, text_of(*asked, "node"));
  if (!node) co_return node.error();
  const auto groups = groups_of(*asked, *catalog);
  if (!groups) co_return refusal(groups.error());
  catalog::SteerGroups command{*steering, {}, *node};
  json::array numbers;
  for (const GroupId id : *groups) {
    if (text_of(*asked, "strategy") == "even" && catalog->group(id)->desired.size() % 2 != 0)
      continue;
    command.groups.push_back(id);
    numbers.emplace_back(id.value);
  }
  const Response answer = co_await answer_change(definitions, std::move(command));
  co_return answer.status >= 300 ? answer
                                 : Response{200, json::object{{"groups", std::move(numbers)}}};
}

boost::asio::awaitable<Response> post_rebalance(Definitions& definitions, Request request) {
  request.part["what"] = "rebalance";
  const Response answer = co_await post_copies(definitions, std::move(request));
  co_return answer.status >= 300 ? answer : Response{204, nullptr};
}

}  // namespace warren::http
