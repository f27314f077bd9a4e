#include "tests/simulation/hanging_reads.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

namespace warren::simulation {

void HangingReads::hang(NodeId node) {
  world_.note(fmt::format("the reads of node {} hang", node));
  for (SimStore& store : cluster_.machine(node).stores)
    store.hang_reads([this, since = world_.now()] { return world_.now() - since; });
}

void HangingReads::resume(NodeId node) {
  for (SimStore& store : cluster_.machine(node).stores)
    store.resume_reads();
}

void HangingReads::strike_soon() {
  ++world_.tally["hanging reads"];
  const NodeId node(static_cast<std::uint32_t>(world_.draw(1, cluster_.size())));
  const Milliseconds delay(world_.draw(0, 3'000));
  world_.after(delay, [this, node] { hang(node); });
  world_.after(delay + Milliseconds(world_.draw(500, 8'000)), [this, node] { resume(node); });
}

std::map<GroupId, raft::Term> HangingReads::led_by(NodeId node) {
  std::map<GroupId, raft::Term> led;
  for (GroupId group(0); group.value <= cluster_.groups; ++group)
    if (const auto status = cluster_.process(node)->status(group);
        status && status->is_leader && status->configuration.voters.size() > 1)
      led.emplace(group, status->term);
  return led;
}

void HangingReads::check_leaders() {
  const Process* const leader = cluster_.leader_of(GroupId(1));
  if (leader == nullptr) return;
  ++world_.tally["hanging reads of a leader"];
  const std::vector<NodeId> nodes = cluster_.serving();
  const NodeId first = leader->node();
  hang(first);
  expect_no_leaders_on(first);
  for (const NodeId node : nodes)
    if (node != first) hang(node);
  expect_leaders_to_stay();
  resume(first);
  for (const NodeId node : nodes)
    resume(node);
  world_.run_until(world_.now() + Milliseconds(4'000));  // until no member reports the stall
}

// It watches for longer than a group waits before it returns to its preferred leader.
void HangingReads::expect_no_leaders_on(NodeId node) {
  const Milliseconds patience(10 * cluster_.config.lanes.groups.raft.disk_patience_ticks);
  world_.run_until(world_.now() + patience + Milliseconds(1'000));
  for (int step = 0; step < 80 && !world_.failed(); ++step) {
    if (const auto led = led_by(node); !led.empty())
      return world_.violation(
          fmt::format("node {} leads group {} although its reads hang", node, led.begin()->first));
    world_.run_until(world_.now() + Milliseconds(100));
  }
}

// A transfer may still begin until the followers have noticed their disks. One that is refused
// changes no term, but stops the group's proposals until it times out.
void HangingReads::expect_leaders_to_stay() {
  world_.run_until(world_.now() + Milliseconds(3'000));
  std::map<NodeId, std::map<GroupId, raft::Term>> before;
  for (const NodeId node : cluster_.serving())
    before[node] = led_by(node);
  const auto stays = [this](NodeId node, const std::map<GroupId, raft::Term>& led) {
    return led_by(node) == led && std::ranges::none_of(led, [&](const auto& one) {
             auto& groups = cluster_.process(node)->lanes().of(one.first).groups();
             return groups.driver().is_transferring(raft::GroupId(one.first.value));
           });
  };
  for (int step = 0; step < 40 && !world_.failed(); ++step) {
    world_.run_until(world_.now() + Milliseconds(100));
    for (const auto& [node, led] : before)
      if (!stays(node, led))
        return world_.violation(fmt::format("node {} hands over although all reads hang", node));
  }
}

}  // namespace warren::simulation
