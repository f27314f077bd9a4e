#include "tests/simulation/disk_faults.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace warren::simulation {
namespace {

// Otherwise the member counts for no quorum, whatever its disk holds.
bool leader_knows(Process& leader, GroupId group, raft::MemberId member, raft::Index commit) {
  const auto followers =
      leader.lanes().of(group).groups().driver().progress(raft_group::raft_id(group));
  const auto found = std::ranges::find(followers, member, &raft::MemberProgress::member);
  return found == followers.end() || (!found->in_snapshot && found->match >= commit);
}

}  // namespace

bool has_unreported_restore(Cluster& cluster) {
  for (NodeId node(1); node.value <= cluster.size(); ++node) {
    Machine& machine = cluster.machine(node);
    if (!machine.lost_writes || !machine.member) continue;
    for (NodeId other(1); other.value <= cluster.size(); ++other)
      if (const auto known = cluster.machine(other).history.peer(node.value);
          known && known->disk == machine.member.disk &&
          storage::is_behind(machine.history.records().runs, known->position))
        return true;
  }
  return false;
}

void DiskFaults::step() {
  if (done_) return;
  // The node may have left the cluster since.
  if (!copy_ || !cluster_.machine(copy_->node).member) {
    copy_ = take_copy();
    return;
  }
  const bool truncates = world_.chance(100);
  if (truncates || (all_others_can_tell(*copy_) && world_.chance(400)))
    put_back(*std::exchange(copy_, std::nullopt), truncates);
}

void DiskFaults::truncate_log() {
  if (auto copy = take_outdated_copy()) put_back(*std::move(copy), true);
}

void DiskFaults::restore_beside_lagging_node() {
  auto copy = take_outdated_copy();
  if (!copy) return;
  const NodeId restored = copy->node, lagging = next_node(restored);
  cluster_.crash(lagging);
  wait(Milliseconds(3'000));
  cluster_.crash(next_node(lagging));
  put_back(*std::move(copy), false);
  cluster_.start(lagging);
  if (await_rollback(restored)) ++world_.tally["restored node is needed for a quorum"];
  wait(Milliseconds(4'000));
}

void DiskFaults::restore_with_different_witnesses() {
  auto copy = take_outdated_copy();
  if (!copy) return;
  const NodeId restored = copy->node, absent = next_node(restored);
  const auto run_known_to = [&](NodeId witness) {
    return cluster_.machine(witness).history.peer(restored.value)->position.run;
  };
  cluster_.crash(absent);
  cluster_.crash(restored);
  cluster_.start(restored);
  if (!world_.run_until([&] { return run_known_to(absent) != run_known_to(next_node(absent)); },
                        Milliseconds(5'000)))
    return;
  put_back(*std::move(copy), false);
  cluster_.start(absent);
  if (await_rollback(restored)) ++world_.tally["peers remember different lost runs"];
}

// A peer that is first asked after the renumbering reports no loss, and would record the new run.
void DiskFaults::crash_after_rollback() {
  auto copy = take_outdated_copy();
  if (!copy) return;
  const NodeId restored = copy->node, late = next_node(restored);
  put_back(*std::move(copy), false);
  world_.cut(restored, late);
  world_.cut(late, restored);
  cluster_.victims.stalled_disk = restored;
  cluster_.stand_still(restored, Milliseconds(3'000));
  cluster_.start(restored);
  await_rollback(restored);
  wait(Milliseconds(10));
  cluster_.reconnect(restored, late);
  wait(Milliseconds(2'000));
  cluster_.crash(restored);
  cluster_.victims = {};
}

DiskFaults::Copy DiskFaults::take_copy() {
  Copy copy{NodeId(static_cast<std::uint32_t>(world_.draw(1, cluster_.size())))};
  Machine& machine = cluster_.machine(copy.node);
  for (const SimStore& store : machine.stores)
    copy.disks.push_back(store.durable());
  copy.history = machine.history.records();
  return copy;
}

std::optional<DiskFaults::Copy> DiskFaults::take_outdated_copy() {
  Copy copy = take_copy();
  if (!world_.run_until([&] { return all_others_can_tell(copy); }, Milliseconds(10'000)))
    return std::nullopt;
  return copy;
}

bool DiskFaults::await_rollback(NodeId node) {
  return world_.run_until(
      [&] { return cluster_.up(node) && cluster_.process(node)->suspects_rollback(); },
      Milliseconds(5'000));
}

bool DiskFaults::all_others_can_tell(const Copy& copy) {
  for (NodeId other(1); other.value <= cluster_.size(); ++other) {
    if (other == copy.node || !cluster_.machine(other).member) continue;
    const auto known = cluster_.machine(other).history.peer(copy.node.value);
    if (!known || !storage::is_behind(copy.history.runs, known->position)) return false;
  }
  return true;
}

void DiskFaults::put_back(Copy copy, bool truncates) {
  done_ = true;
  const NodeId node = copy.node;
  world_.note(fmt::format("the disk of node {} goes back in time", node));
  ++world_.tally["disk went back in time"];
  ++world_.tally[truncates ? "synced writes lost" : "disk restored"];
  cluster_.crash(node);
  Machine& machine = cluster_.machine(node);
  machine.lost_writes = true;
  for (std::size_t lane = 0; lane < copy.disks.size(); ++lane)
    machine.stores[lane].put_back(copy.disks[lane]);
  machine.history.put_back(std::move(copy.history));
  // A truncated log looks like a torn write, but for the mark. A restore brings the old mark back.
  machine.wal.torn = truncates;
  if (!truncates) machine.wal.marked = machine.history.sequence();
  world_.after(Milliseconds(world_.draw(20, 2'000)), [this, node] { cluster_.start(node); });
}

std::string DiskFaults::unhealed() {
  for (GroupId group(0); group.value <= cluster_.groups; ++group) {
    Process* leader = cluster_.leader_of(group);
    if (leader == nullptr) return fmt::format("group {} has no leader", group);
    const raft::Status led = *leader->status(group);
    for (const auto* members : {&led.configuration.voters, &led.configuration.learners})
      for (const raft::MemberId& member : *members) {
        Process* process = cluster_.process(NodeId(member.node));
        const auto own = process == nullptr ? std::nullopt : process->status(group);
        if (!own || own->abstaining || own->durable < led.commit)
          return fmt::format("node {} has not caught up in group {}", member.node, group);
        if (!leader_knows(*leader, group, member, led.commit))
          return fmt::format("the leader of group {} does not see that node {} has caught up",
                             group, member.node);
      }
  }
  return {};
}

}  // namespace warren::simulation
