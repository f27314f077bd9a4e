#include "broker/inspect/node/queue_rows.h"

#include <algorithm>
#include <unordered_map>
#include <utility>

#include "broker/catalog/arguments.h"
#include "broker/catalog/placement.h"
#include "broker/catalog/policy/effective_policy.h"
#include "broker/catalog/policy/queue_settings.h"
#include "broker/inspect/argument_rows.h"

namespace warren {

namespace {

void add_members(inspect::Queue& row, const catalog::Snapshot& catalog,
                 std::span<const NodeId> up) {
  const auto add = [&](NodeId id) {
    const catalog::NodeInfo* node = catalog.node(id);
    if (node == nullptr) return;
    row.members.push_back(node->name);
    if (std::ranges::count(up, id) != 0) row.online.push_back(node->name);
  };
  if (is_local(row.group))
    add(node_of_local(row.group));
  else if (const catalog::GroupInfo* group = catalog.group(row.group))
    for (const catalog::MemberAssignment& member : group->desired)
      add(member.node);
}

// Returns the row as it is shown when the queue's leader does not answer.
inspect::Queue row_of(const catalog::Snapshot& catalog, const catalog::QueueInfo& info,
                      std::span<const NodeId> up) {
  inspect::Queue row;
  row.vhost = info.vhost;
  row.name = info.name;
  row.durable = info.durable;
  row.exclusive = info.exclusive;
  row.auto_delete = info.auto_delete;
  row.arguments = inspect::rows_of(info.arguments, info.arguments_octets);
  row.id = info.id;
  row.group = info.group;
  row.notice = catalog::size_notice(info, catalog.group(info.group));
  const catalog::MatchingPolicies policies = catalog.policies()->matching(info);
  if (policies.user != nullptr) row.policy = policies.user->name;
  if (policies.of_operator != nullptr) row.operator_policy = policies.of_operator->name;
  row.policy_definition = inspect::rows_of(catalog::effective_definition(policies));
  if (catalog::queue_type_of(info.arguments) == "quorum")
    row.delivery_limit = catalog::queue_settings(info, *catalog.policies()).delivery_limit;
  if (info.pause) {
    row.is_paused = true;
    row.paused_by = info.pause->user;
    row.paused_at_ms = info.pause->wall_ms;
  }
  add_members(row, catalog, up);
  row.state = row.online.size() * 2 <= row.members.size() ? "minority" : "down";
  return row;
}

void add_stats(inspect::Queue& row, QueueStats stats) {
  if (!stats.more.owner.empty()) row.owner_connection = stats.more.owner;
  if (stats.node.empty()) {
    row.more.flow += stats.more.flow;
    row.consumers += stats.consumers;
    return;
  }
  stats.more.flow += row.more.flow;
  row.more = std::move(stats.more);
  row.state = "running";
  row.node = std::move(stats.node);
  row.counted = true;
  row.messages_ready = stats.ready;
  row.messages_unacknowledged = stats.unacknowledged;
  row.consumers = stats.consumers;
  row.message_bytes = stats.bytes;
  row.messages_delayed = stats.delayed;
  row.messages_dlx = stats.dead;
}

}  // namespace

std::vector<inspect::Queue> queue_rows(const catalog::Snapshot& catalog,
                                       std::span<const catalog::QueueInfo* const> queues,
                                       std::vector<QueueStats> tallies,
                                       std::span<const NodeId> up) {
  std::vector<inspect::Queue> rows;
  rows.reserve(queues.size());
  std::unordered_map<QueueId, std::size_t> places;
  for (const catalog::QueueInfo* queue : queues) {
    places.emplace(queue->id, rows.size());
    rows.push_back(row_of(catalog, *queue, up));
  }
  // The leaders' rows come first, because the others add to them.
  std::ranges::partition(tallies, [](const QueueStats& stats) { return !stats.node.empty(); });
  for (QueueStats& stats : tallies)
    if (const auto place = places.find(stats.queue); place != places.end())
      add_stats(rows[place->second], std::move(stats));
  return rows;
}

}  // namespace warren
