#include "broker/catalog/balance/leader_search.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <vector>

namespace warren::catalog::balance {

namespace {

// The search grows with the number of groups to the power of a chain's length. Many groups are
// small ones, which short chains even out well.
constexpr std::size_t longest_chain(std::size_t groups) {
  return groups <= 32 ? 4 : groups <= 128 ? 3 : 2;
}

struct Transfer {
  AssignedGroup* group = nullptr;
  NodeId to;
};
using Chain = std::vector<Transfer>;

// Finds transfers that relieve one node. A group can be led only by its voters, so the node that
// takes it may have to pass on another, to a third node or back to the first.
class ChainSearch {
 public:
  ChainSearch(Assignment& assignment, Measure measure)
      : assignment_(assignment), measure_(measure) {
    for (auto& [id, group] : assignment.groups)
      if (weight_of(group.load, measure) != 0 && group.candidates.size() > 1) {
        led_[group.leader].push_back(&group);
        ++groups_;
      }
  }

  // Of the shortest chains, returns the one that leaves the lowest load. Empty if there is none.
  Chain relieve(NodeId source) {
    if (led_[source].empty()) return {};
    source_ = source;
    for (length_ = 1; length_ <= longest_chain(groups_) && best_.empty(); ++length_)
      pass_on(source, load(source), 0);
    return best_;
  }

 private:
  std::uint64_t load(NodeId node) const { return assignment_.nodes.at(node).*measure_; }
  std::uint64_t weight(const AssignedGroup& group) const { return group.load.*measure_; }

  // `held` is the load of `node` with the group that it has just taken. `peak` is the highest load
  // of the nodes between the source and this one.
  void pass_on(NodeId node, std::uint64_t held, std::uint64_t peak) {
    for (AssignedGroup* group : led_[node]) {
      const std::uint64_t highest = node == source_ ? 0 : std::max(peak, held - weight(*group));
      if (highest > limit_below(load(source_))) continue;
      for (const NodeId to : group->candidates) {
        if (to == node || std::ranges::count(chain_, to, &Transfer::to) != 0) continue;
        chain_.push_back({group, to});
        if (chain_.size() == length_)
          consider(highest);
        else if (to != source_)
          pass_on(to, load(to) + weight(*group), highest);
        chain_.pop_back();
      }
    }
  }

  void consider(std::uint64_t peak) {
    const Transfer& last = chain_.back();
    const std::uint64_t left = load(source_) - weight(*chain_.front().group);
    peak = std::max(peak, (last.to == source_ ? left : load(last.to)) + weight(*last.group));
    if (peak > limit_below(load(source_)) || std::max(peak, left) >= best_peak_) return;
    best_peak_ = std::max(peak, left);
    best_ = chain_;
  }

  const Assignment& assignment_;
  const Measure measure_;
  std::map<NodeId, std::vector<AssignedGroup*>> led_;  // only groups that can move
  std::size_t groups_ = 0, length_ = 0;
  NodeId source_;
  Chain chain_, best_;
  std::uint64_t best_peak_ = std::numeric_limits<std::uint64_t>::max();
};

Chain next_chain(Assignment& assignment, Measure measure) {
  ChainSearch search(assignment, measure);
  for (const NodeId node : assignment.ranking(measure))
    if (Chain chain = search.relieve(node); !chain.empty()) return chain;
  return {};
}

}  // namespace

// Each chain lowers the load of one node and leaves the others that it changes below that node's
// former load, so the loop ends.
bool move_leaders(Assignment& assignment, Measure measure) {
  for (bool has_moved = false;; has_moved = true) {
    const Chain chain = next_chain(assignment, measure);
    if (chain.empty()) return has_moved;
    for (const Transfer& transfer : chain)
      assignment.move_leader(*transfer.group, transfer.to);
  }
}

}  // namespace warren::catalog::balance
