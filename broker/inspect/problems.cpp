#include "broker/inspect/problems.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <set>
#include <utility>

namespace warren::inspect {

namespace {

using Problems = std::vector<Problem>;
using Severity = Problem::Severity;

constexpr std::uint64_t notable_backlog = 1000;  // messages
constexpr std::uint64_t notable_lag = 10'000;    // log entries: several seconds under load

bool is_near_limit(std::uint64_t used, std::uint64_t limit) {
  return limit > 0 && used >= limit - limit / 10;
}

void add_node_problems(const Node& node, Problems& problems) {
  const auto add = [&](Severity severity, const char* kind, const std::string& state,
                       const char* action) {
    problems.push_back(
        {severity, kind, fmt::format("Node {} {}.", node.name, state), action, node.name});
  };
  if (!node.running)
    return add(Severity::critical, "node_down", "is down or unreachable",
               "Start it or check the network, or remove it if it is permanently lost.");
  const char* free_memory = "Consume or purge messages, or raise vm_memory_high_watermark.";
  if (node.memory_alarm)
    add(Severity::critical, "memory_alarm",
        "has reached its memory limit, so all publishers are blocked", free_memory);
  else if (is_near_limit(node.memory_used, node.memory_limit))
    add(Severity::warning, "memory_high", "uses over 90% of its memory limit", free_memory);
  const char* free_disk = "Consume or purge messages, or add disk space.";
  if (node.disk_alarm)
    add(Severity::critical, "disk_alarm", "is low on disk space, so all publishers are blocked",
        free_disk);
  else if (node.disk_free / 2 < node.disk_free_limit)
    add(Severity::warning, "disk_low",
        fmt::format("has {} MiB of disk space left, and blocks publishers at {} MiB",
                    node.disk_free >> 20, node.disk_free_limit >> 20),
        free_disk);
  if (is_near_limit(node.fd_used, node.fd_total))
    add(Severity::warning, "descriptors_high",
        fmt::format("uses {} of its {} file descriptors", node.fd_used, node.fd_total),
        "Close unused connections, or raise the process's limit of open files.");
  if (is_near_limit(node.more.connections, node.more.connection_limit))
    add(Severity::warning, "connections_high",
        fmt::format("has {} of at most {} connections", node.more.connections,
                    node.more.connection_limit),
        "Look for a client that leaks connections, or raise the limit.");
  if (node.drained.unsent)
    add(Severity::warning, "node_drained", "is drained and accepts no clients",
        "Revive it when its maintenance is finished.");
}

// An alarm's first sentence says what is wrong, and the others say what to do.
Problem problem_of_alarm(const NodeAlarm& alarm) {
  const std::string text = alarm.text + (alarm.text.ends_with('.') ? "" : ".");
  const std::size_t end = std::min(text.find(". "), text.size() - 1) + 1;
  return {Severity::critical, "node_alarm",
          fmt::format("Node {} reports: {}", alarm.node, text.substr(0, end)),
          end < text.size() ? text.substr(end + 1) : "See the node's log for details.", alarm.node};
}

// Only a leader reports members as online.
void add_group_problems(const std::vector<Group>& groups, Problems& problems) {
  std::size_t leaderless = 0;
  std::set<std::string> lagging;
  for (const Group& group : groups) {
    if (std::ranges::none_of(group.members, &GroupMember::online)) ++leaderless;
    for (const GroupMember& member : group.members)
      if (member.online && member.match + notable_lag < group.commit) lagging.insert(member.name);
  }
  if (leaderless > 0)
    problems.push_back(
        {Severity::critical, "no_leader",
         fmt::format("There is no leader in {} of {} Raft groups, so their queues are unavailable.",
                     leaderless, groups.size()),
         "If this lasts more than a few seconds, start the nodes that are down."});
  for (const std::string& node : lagging)
    problems.push_back(
        {Severity::warning, "replica_lag",
         fmt::format("Replicas on node {} are far behind their leaders.", node),
         "Stop no other node until they have caught up, and check this node's disk and network.",
         node});
}

void add_queue_problems(const Queue& queue, Problems& problems) {
  if (queue.consumers > 0 || queue.messages_ready < notable_backlog) return;
  problems.push_back({Severity::warning, "no_consumers",
                      fmt::format("Queue '{}' in vhost '{}' has {} messages and no consumer.",
                                  queue.name, queue.vhost, queue.messages_ready),
                      "Start its consumers, or purge or delete it if it is not needed.", "",
                      queue.vhost, queue.name});
}

}  // namespace

std::vector<Problem> find_problems(const Observations& observed) {
  Problems problems;
  if (!observed.unhealthy_reason.empty())
    problems.push_back({Severity::critical, "not_serving",
                        fmt::format("Clients cannot use this node: {}.", observed.unhealthy_reason),
                        "Check that a majority of the nodes is running and reachable."});
  for (const Node& node : observed.nodes)
    add_node_problems(node, problems);
  for (const NodeAlarm& alarm : observed.alarms)
    problems.push_back(problem_of_alarm(alarm));
  add_group_problems(observed.groups, problems);
  for (const FailedShovel& shovel : observed.shovels)
    problems.push_back({Severity::warning, "shovel_failed",
                        fmt::format("Shovel '{}' in vhost '{}' reports an error: {}.", shovel.name,
                                    shovel.vhost, shovel.reason),
                        "Check its URIs, and that both brokers are reachable.", "", shovel.vhost});
  for (const Queue& queue : observed.queues)
    add_queue_problems(queue, problems);
  Problems ordered;
  for (const Severity severity : {Severity::critical, Severity::warning})
    for (const Problem& problem : problems)
      if (problem.severity == severity) ordered.push_back(problem);
  return ordered;
}

}  // namespace warren::inspect
