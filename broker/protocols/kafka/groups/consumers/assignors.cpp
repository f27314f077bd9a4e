// Members and subscriptions are named by their positions here. No step visits every member for
// every topic.
#include "broker/protocols/kafka/groups/consumers/assignors.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <queue>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

namespace warren::kafka {

namespace {

using Positions = std::vector<std::size_t>;

constexpr std::size_t unassigned = std::numeric_limits<std::size_t>::max();
// Balancing starts no further pass after this many steps, which take a few milliseconds.
constexpr std::size_t most_balancing_steps = 100'000;

struct AssignmentPlan {
  struct Subscriber {
    std::uint64_t number = 0;
    std::size_t subscription = 0;
  };
  struct Topic {
    Positions subscriptions;  // sorted
    Positions targets;        // a member for each partition
  };

  std::vector<Subscriber> members;       // by instance id, so that a restart changes no range
  std::vector<Positions> subscriptions;  // their members, sorted
  std::map<catalog::TopicId, Topic> topics;
};

AssignmentPlan empty_plan(const ConsumerMembership& group) {
  std::vector<std::tuple<bool, std::string_view, std::uint64_t, std::uint64_t>> sorted;
  for (const auto& [id, member] : group.members())
    sorted.emplace_back(!member.instance_id, member.instance_id ? *member.instance_id : id,
                        member.number, member.subscription);
  std::ranges::sort(sorted);
  AssignmentPlan plan;
  std::map<std::uint64_t, std::size_t> positions;
  for (const auto& [is_dynamic, name, number, subscription] : sorted) {
    const auto [at, is_new] = positions.try_emplace(subscription, positions.size());
    plan.subscriptions.resize(positions.size());
    plan.subscriptions[at->second].push_back(plan.members.size());
    plan.members.push_back({number, at->second});
    if (!is_new) continue;
    for (const SubscribedTopic& subscribed : group.subscriptions().at(subscription).topics) {
      AssignmentPlan::Topic& topic = plan.topics[subscribed.id];
      topic.subscriptions.push_back(at->second);
      if (topic.targets.size() < subscribed.partition_count)
        topic.targets.resize(subscribed.partition_count, unassigned);
    }
  }
  return plan;
}

void keep_previous_targets(const PartitionOwners& previous, AssignmentPlan& plan) {
  std::map<std::uint64_t, std::size_t> positions;
  for (std::size_t i = 0; i < plan.members.size(); ++i)
    positions[plan.members[i].number] = i;
  for (const auto& [key, partitions] : previous.topics()) {
    const auto found = plan.topics.find(key.id);
    if (found == plan.topics.end()) continue;
    auto& [subscriptions, targets] = found->second;
    for (std::size_t i = 0; i < std::min(targets.size(), partitions.size()); ++i)
      if (const auto member = positions.find(partitions[i].target);
          member != positions.end() &&
          std::ranges::binary_search(subscriptions, plan.members[member->second].subscription))
        targets[i] = member->second;
  }
}

// Topics with the same subscribers and the same size are divided in the same way.
void assign_ranges(AssignmentPlan& plan) {
  for (auto& [id, topic] : plan.topics) {
    const std::size_t count = topic.targets.size();
    Positions members;
    for (const std::size_t subscription : topic.subscriptions) {
      const Positions& all = plan.subscriptions[subscription];
      members.insert(members.end(), all.data(), all.data() + std::min(count, all.size()));
    }
    std::ranges::sort(members);
    auto next = topic.targets.begin();
    for (std::size_t i = 0; i < members.size(); ++i)
      next = std::fill_n(next, count / members.size() + (i < count % members.size() ? 1 : 0),
                         members[i]);
  }
}

// Gives each free partition to the subscriber that has the fewest, and then moves partitions to
// subscribers that have at least two fewer than their holders.
class UniformAssignor {
 public:
  explicit UniformAssignor(AssignmentPlan& plan)
      : plan_(plan), counts_(plan.members.size()), loads_(plan.subscriptions.size()) {
    for (auto& [id, topic] : plan.topics) {
      Pool& pool = pools_[{topic.subscriptions.size(), topic.subscriptions}];
      for (std::size_t& target : topic.targets) {
        pool.push_back(&target);
        if (target != unassigned) ++counts_[target];
      }
    }
    for (std::size_t member = 0; member < counts_.size(); ++member)
      loads_of(member).emplace(counts_[member], member);
  }

  void run() {
    for (const auto& [key, pool] : pools_) {
      Receivers receivers = receivers_among(key.second);
      for (std::size_t* target : pool)
        if (*target == unassigned) *target = give(receivers);
    }
    bool has_moved = true;
    for (std::size_t steps = 0; steps < most_balancing_steps && std::exchange(has_moved, false);)
      for (const auto& [key, pool] : pools_) {
        has_moved |= balance(pool, receivers_among(key.second));
        steps += pool.size() + key.first;
      }
  }

 private:
  using Pool = std::vector<std::size_t*>;  // the targets of partitions with the same subscribers
  using Load = std::pair<std::size_t, std::size_t>;  // a number of partitions, and their member
  // Has the least loaded member of each subscription.
  using Receivers = std::priority_queue<Load, std::vector<Load>, std::greater<>>;

  std::set<Load>& loads_of(std::size_t member) {
    return loads_[plan_.members[member].subscription];
  }

  void set_count(std::size_t member, std::size_t count) {
    auto node = loads_of(member).extract({counts_[member], member});
    node.value().first = counts_[member] = count;
    loads_of(member).insert(std::move(node));
  }

  Receivers receivers_among(const Positions& subscriptions) const {
    Receivers receivers;
    for (const std::size_t subscription : subscriptions)
      receivers.push(*loads_[subscription].begin());
    return receivers;
  }

  std::size_t give(Receivers& receivers) {
    const std::size_t member = receivers.top().second;
    receivers.pop();
    set_count(member, counts_[member] + 1);
    receivers.push(*loads_of(member).begin());
    return member;
  }

  // The most loaded holder gives first, so no member both gives and receives.
  bool balance(const Pool& pool, Receivers receivers) {
    const auto has_too_many = [&](std::size_t member) {
      return counts_[member] >= receivers.top().first + 2;
    };
    std::map<std::size_t, Pool> held;
    for (std::size_t* target : pool)
      if (has_too_many(*target)) held[*target].push_back(target);
    std::priority_queue<Load> holders;
    for (const auto& [member, targets] : held)
      holders.emplace(counts_[member], member);
    while (!holders.empty() && has_too_many(holders.top().second)) {
      const std::size_t member = holders.top().second;
      holders.pop();
      Pool& targets = held[member];
      set_count(member, counts_[member] - 1);
      *targets.back() = give(receivers);
      targets.pop_back();
      if (!targets.empty()) holders.emplace(counts_[member], member);
    }
    return !held.empty();
  }

  const AssignmentPlan& plan_;
  std::vector<std::size_t> counts_;    // by member
  std::vector<std::set<Load>> loads_;  // by subscription
  // By their subscriptions. Those with the fewest come first, because they leave the least choice.
  std::map<std::pair<std::size_t, Positions>, Pool> pools_;
};

}  // namespace

group_action::Assign compute_target(const ConsumerMembership& group) {
  AssignmentPlan plan = empty_plan(group);
  if (group.assignor() == Assignor::range) {
    assign_ranges(plan);
  } else {
    keep_previous_targets(group.partitions(), plan);
    UniformAssignor(plan).run();
  }
  group_action::Assign assign{group.number(), group.epoch()};
  for (const auto& [id, topic] : plan.topics) {
    std::vector<std::uint64_t>& numbers = assign.targets[id];
    for (const std::size_t member : topic.targets)
      numbers.push_back(plan.members[member].number);
  }
  return assign;
}

}  // namespace warren::kafka
