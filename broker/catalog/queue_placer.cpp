#include "broker/catalog/queue_placer.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/catalog/arguments.h"
#include "broker/catalog/failed_groups.h"
#include "broker/catalog/placement.h"

namespace warren::catalog {

namespace {

// Bounds the work of one declare. Further partitions are placed like other balanced queues.
constexpr std::size_t max_counted_partitions = 4096;

std::string affinity_of(const Arguments& arguments) {
  const Argument* affinity = find_argument(arguments, "x-queue-affinity");
  return affinity == nullptr ? std::string() : affinity->value;
}

struct PlacedLoad {
  std::uint64_t partitions = 0, queues = 0;
};

struct Candidate {
  GroupId group;
  NodeId leader;
  std::uint32_t reactor = 0;  // of the leader
  bool available = false;     // the leader is running and will keep its leaderships
  std::uint64_t partitions = 0, queues = 0;
  PlacedLoad on_node, on_reactor;
};
using Candidates = std::vector<Candidate>;

Candidate candidate_of(const Tables& tables, GroupId group, NodeId leader) {
  Candidate candidate{group, leader};
  if (const GroupLoad* load = tables.loads.find(group)) candidate.queues = load->queues;
  if (const NodeInfo* node = tables.nodes.find(leader)) {
    candidate.reactor = node->reactor_of(group);
    candidate.available = !node->dead && !node->leaving && !node->drained();
  }
  return candidate;
}

// Keeps the candidates that match, unless none does.
void narrow(Candidates& candidates, const auto& matches) {
  if (std::ranges::any_of(candidates, matches))
    std::erase_if(candidates, [&](const Candidate& one) { return !matches(one); });
}

Candidates candidates_for(const Tables& tables, const PlacementRequest& request) {
  Candidates all;
  all.reserve(tables.groups.size());
  tables.groups.for_each([&](const GroupInfo& group) {
    if (group.id != catalog_group_id && !group.desired.empty())
      all.push_back(candidate_of(tables, group.id, group.desired.front().node));
  });
  const auto is_led = [&](const Candidate& one) {
    return std::ranges::count(request.led, one.group) != 0;
  };
  narrow(all, [&](const Candidate& one) { return takes_new_queues(tables, one.group); });
  narrow(all, is_led);
  // A group that the node leads only in place of another node will move back.
  narrow(all, [&](const Candidate& one) { return one.leader == request.leader; });
  for (Candidate& one : all)
    if (is_led(one)) one = candidate_of(tables, one.group, request.leader);
  narrow(all, [](const Candidate& one) { return one.available; });
  return all;
}

// Gives each candidate the sum of the loads of those that have the same place.
// REQUIRES: these are adjacent.
void sum_loads(Candidates& candidates, PlacedLoad Candidate::* total, const auto& place_of) {
  for (auto first = candidates.begin(); first != candidates.end();) {
    PlacedLoad sum;
    auto end = first;
    for (; end != candidates.end() && place_of(*end) == place_of(*first); ++end) {
      sum.partitions += end->partitions;
      sum.queues += end->queues;
    }
    for (; first != end; ++first)
      (*first).*total = sum;
  }
}

}  // namespace

void QueuePlacer::add(const QueueInfo& queue) {
  if (is_stream(queue.arguments)) streams_[{queue.vhost, queue.name}] = queue.group;
  if (const std::string affinity = affinity_of(queue.arguments); !affinity.empty())
    ++affinities_[{queue.vhost, affinity}][queue.group];
}

void QueuePlacer::remove(const QueueInfo& queue) {
  if (is_stream(queue.arguments)) streams_.erase({queue.vhost, queue.name});
  const auto found = affinities_.find({queue.vhost, affinity_of(queue.arguments)});
  if (found == affinities_.end()) return;
  if (--found->second[queue.group] == 0) found->second.erase(queue.group);
  if (found->second.empty()) affinities_.erase(found);
}

bool QueuePlacer::shares_affinity(const QueueInfo& queue) const {
  const auto found = affinities_.find({queue.vhost, affinity_of(queue.arguments)});
  if (found == affinities_.end()) return false;
  return found->second.size() > 1 || found->second.begin()->second > 1;
}

QueuePlacer::QueueCounts QueuePlacer::partitions_of(const std::string& vhost,
                                                    const std::string& super_stream) const {
  if (super_stream.empty()) return {};
  QueueCounts counts;
  const std::string prefix = super_stream + "-";
  std::size_t counted = 0;
  for (auto at = streams_.lower_bound({vhost, prefix}); at != streams_.end(); ++at) {
    if (at->first.first != vhost || !at->first.second.starts_with(prefix)) break;
    if (++counted > max_counted_partitions) return {};
    ++counts[at->second];
  }
  return counts;
}

std::optional<GroupId> QueuePlacer::choose(const Tables& tables, const DeclareQueue& command,
                                           const PlacementRequest& request,
                                           QueueCounts siblings) const {
  const auto related = affinities_.find({command.vhost, affinity_of(command.arguments)});
  if (related != affinities_.end())
    for (const auto& [group, count] : related->second)
      if (takes_new_queues(tables, group)) return group;

  Candidates candidates = candidates_for(tables, request);
  if (candidates.empty()) return std::nullopt;
  for (Candidate& one : candidates)
    one.partitions = siblings[one.group];
  const auto reactor_of = [](const Candidate& one) { return std::pair(one.leader, one.reactor); };
  std::ranges::sort(candidates, {}, reactor_of);
  sum_loads(candidates, &Candidate::on_node, [](const Candidate& one) { return one.leader; });
  sum_loads(candidates, &Candidate::on_reactor, reactor_of);
  // A second group on the same reactor adds no CPU and makes fanouts cost more, so it is used only
  // when the first is full. Balanced queues use all groups, whose leaders can move to new nodes.
  const std::uint64_t fill = request.leader ? group_fill_limit : 1;
  const auto cost = [&](const Candidate& one) {
    return std::tuple(one.on_node.partitions, one.on_reactor.partitions, one.on_node.queues,
                      one.on_reactor.queues, one.queues / fill, one.group);
  };
  return std::ranges::min_element(candidates, {}, cost)->group;
}

}  // namespace warren::catalog
