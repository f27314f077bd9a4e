#include "broker/catalog/balance/queue_search.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <ranges>
#include <tuple>
#include <vector>

namespace warren::catalog::balance {

namespace {

// A move copies the queue's messages, so none is made for a small difference. The gap between the
// two thresholds keeps fluctuating rates from causing further moves. In percent of a node's share.
constexpr std::uint64_t start_above = 120, stop_at = 105;

class QueueSearch {
 public:
  QueueSearch(Assignment& assignment, Measure measure, std::size_t& budget)
      : assignment_(assignment), measure_(measure), budget_(budget), pool_(assignment.available) {}

  // The busiest node is set aside after each pass. Its load may be one queue that nothing can
  // divide, and would then hide the differences among the other nodes.
  void run() {
    for (rank(); pool_.size() > 1; pool_.erase(pool_.begin())) {
      if (!exceeds(start_above)) continue;
      while (budget_ != 0 && exceeds(stop_at) && relieve_busiest())
        rank();
    }
  }

 private:
  std::uint64_t load(NodeId node) const { return assignment_.nodes.at(node).*measure_; }

  void rank() {
    std::ranges::sort(pool_, std::greater(),
                      [this](NodeId id) { return std::tuple(load(id), id); });
  }

  std::uint64_t total() const {
    std::uint64_t sum = 0;
    for (const NodeId node : pool_)
      sum += load(node);
    return sum;
  }

  bool exceeds(std::uint64_t percent) const {
    return load(pool_.front()) * pool_.size() * 100 > total() * percent;
  }

  bool relieve_busiest() {
    for (const NodeId node : pool_ | std::views::drop(1) | std::views::reverse) {
      const std::optional<GroupId> group = target_on(node);
      if (!group) continue;
      AssignedQueue* queue = queue_for(node);
      if (queue == nullptr) return false;
      --budget_;
      assignment_.move_queue(*queue, *group);
      return true;
    }
    return false;
  }

  // The emptiest group on the node's emptiest reactor. Filling groups evenly also lets a later
  // rebalance do more by moving leaders.
  std::optional<GroupId> target_on(NodeId id) const {
    const NodeInfo& node = *assignment_.roster.node(id);
    std::map<std::uint32_t, std::uint64_t> reactors;
    std::vector<GroupId> settled;
    for (const auto& [number, group] : assignment_.groups) {
      if (group.leader != id) continue;
      reactors[node.reactor_of(number)] += group.load.*measure_;
      if (group.info->settled) settled.push_back(number);
    }
    if (settled.empty()) return std::nullopt;
    return std::ranges::min(settled, {}, [&](GroupId number) {
      return std::tuple(reactors[node.reactor_of(number)],
                        assignment_.groups.at(number).load.*measure_);
    });
  }

  // The queue that brings the busiest node or `to` closest to its share, or null if none fits. Of
  // equal queues, the one in the fullest group is taken.
  AssignedQueue* queue_for(NodeId to) const {
    const NodeId from = pool_.front();
    const std::uint64_t share = total() / pool_.size();
    const std::uint64_t ideal = std::min(load(from) - share, share - std::min(share, load(to)));
    AssignedQueue* best = nullptr;
    std::uint64_t best_error = 0, best_fill = 0;
    for (AssignedQueue& queue : assignment_.queues) {
      const std::uint64_t weight = weight_of(queue.load, measure_);
      if (weight == 0 || !queue.is_movable || load(to) + weight > limit_below(load(from))) continue;
      const AssignedGroup& group = assignment_.groups.at(queue.group);
      if (group.leader != from) continue;
      const std::uint64_t error = std::max(weight, ideal) - std::min(weight, ideal);
      const std::uint64_t fill = group.load.*measure_;
      if (best != nullptr && std::tuple(error, best_fill) >= std::tuple(best_error, fill)) continue;
      std::tie(best, best_error, best_fill) = std::tuple(&queue, error, fill);
    }
    return best;
  }

  Assignment& assignment_;
  const Measure measure_;
  std::size_t& budget_;
  std::vector<NodeId> pool_;  // the nodes that are being evened out, the busiest first
};

}  // namespace

bool move_queues(Assignment& assignment, Measure measure, std::size_t& budget) {
  const std::size_t before = budget;
  QueueSearch(assignment, measure, budget).run();
  return budget != before;
}

}  // namespace warren::catalog::balance
