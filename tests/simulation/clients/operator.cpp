#include "tests/simulation/clients/operator.h"

#include <fmt/format.h>
#include <algorithm>
#include <utility>

#include "broker/cluster/membership/registration.h"
#include "broker/cluster/placement/forced_recovery.h"
#include "broker/cluster/placement/membership.h"
#include "broker/cluster/placement/planner.h"
#include "tests/simulation/disk_faults.h"

namespace warren::simulation {

using namespace std::chrono_literals;
using catalog::Steering;

namespace {

proto::RegisterRequest request_of(NodeId node, DiskId disk) {
  cluster::MemberConfig config;
  config.self = {fmt::format("node{}", node), std::to_string(node.value)};
  config.disk = disk;
  return cluster::register_request(config, {});
}

}  // namespace

Operator::Operator(Cluster& cluster, bool restores_disk)
    : cluster_(cluster),
      world_(cluster.world),
      loses_disks_(!restores_disk && cluster.size() >= 3 && world_.chance(500)),
      keeps_three_voters_(loses_disks_ || restores_disk) {
  look();
}

void Operator::give(catalog::Command command) {
  if (Process* leader = cluster_.leader_of(catalog_group_id))
    leader->lanes()
        .of(catalog_group_id)
        .wake()
        .catalog()
        ->leader()
        ->command(std::move(command), [](auto*) {});
}

void Operator::ask_to_enrol(NodeId node, DiskId disk,
                            const peers::Respond<peers::Register>& heard) {
  const Process* leader = cluster_.leader_of(catalog_group_id);
  if (leader == nullptr) return;
  world_.packet(node, leader->node(), [=, this, to = leader->node()] {
    Process* there = cluster_.process(to);
    if (there == nullptr) return;
    const catalog::NodeInfo* holder = there->catalog().node(node);
    const bool had_name = holder != nullptr && holder->disk == disk;
    there->wire().ask<peers::Register>(
        to, request_of(node, disk), 4s, [=, this](const auto& reply) {
          if (!reply) return;
          if (had_name && reply->taken()) ++world_.tally["name taken during its check"];
          if (had_name && reply->error().starts_with("another node is registering"))
            ++world_.tally["name requested during a rival's registration"];
          heard(*reply);
        });
  });
}

// A last request of the disk that had the name may still be on its way.
void Operator::claim_name(NodeId node, DiskId disk) {
  *cluster_.claimants[node].mutable_self() = request_of(node, disk).node();
  ask_to_enrol(node, disk, [](const auto&) {});
  const catalog::MemberAssignment* former = roster_.groups.front().desired_on(node);
  if (former == nullptr || former->disk != lost_disk_) return;
  if (!contests_name_) return repeat_lost_request(node, former->assigned);
  // From just after the new disk's name check until its registration is committed.
  for (std::uint64_t us = 2'000; us < 60'000; us += 300)
    world_.after_us(
        us, [this, node, assigned = former->assigned] { repeat_lost_request(node, assigned); });
}

void Operator::repeat_lost_request(NodeId node, CatalogIndex assigned) {
  ask_to_enrol(node, lost_disk_, [this, node, assigned](const auto& reply) {
    if (reply.accepted() && reply.assigned() > assigned.value)
      world_.violation(fmt::format("the lost disk of node {} displaced the new one", node));
  });
}

void Operator::look() {
  world_.after(150ms, [this] { look(); });
  for (NodeId node(1); node.value <= cluster_.size(); ++node) {
    Process* process = cluster_.process(node);
    if (process == nullptr) continue;
    const catalog::Roster own = process->catalog().roster();
    if (own.layout.changed > roster_.layout.changed) roster_ = own;
    const bool forgotten = node <= roster_.last_node && roster_.node(node) == nullptr;
    if (!forgotten && !(told_to_leave_.contains(node) && own.may_stop(node))) continue;
    ++world_.tally["node left"];
    cluster_.retire(node);
  }
  std::erase_if(joining_, [this](const auto& item) {
    const auto [node, disk] = item;
    const catalog::MemberAssignment* seat = roster_.groups.front().member_on(disk);
    if (seat != nullptr) {
      if (has_unreported_restore(cluster_)) return false;
      cluster_.claimants.erase(node);
      cluster_.start_empty(cluster::member_of(*seat));
    } else if (roster_.node(node) != nullptr) {
      claim_name(node, disk);
    } else {
      give(
          catalog::RegisterNode{fmt::format("node{}", node), {}, disk, std::to_string(node.value)});
    }
    return seat != nullptr;
  });
  for (const catalog::NodeInfo& node : roster_.nodes)
    if (node.leaving != told_to_leave_.contains(node.id))
      give(catalog::SetLeaving{{node.id}, !node.leaving});
}

NodeId Operator::any_node() {
  return roster_.nodes[world_.draw(0, roster_.nodes.size() - 1)].id;
}

bool Operator::may_shrink() const {
  const auto stays = [this](const catalog::NodeInfo& node) {
    return !node.leaving && !told_to_leave_.contains(node.id) && node.description;
  };
  return std::ranges::count_if(roster_.nodes, stays) > (keeps_three_voters_ ? 3 : 1);
}

// One at a time, as a group of three survives it.
bool Operator::may_lose_disk() {
  return loses_disks_ && std::ranges::none_of(roster_.groups, [this](const auto& group) {
           return group.member_on(lost_disk_) != nullptr;
         });
}

void Operator::lose_disk(NodeId node) {
  lost_disk_ = roster_.node(node)->disk;
  cluster_.retire(node);
}

bool Operator::add_redundancy() {
  const auto is_small = [](const catalog::GroupInfo& group) {
    return cluster::configuration_of(group.desired).voters.size() < 3;
  };
  if (std::ranges::none_of(roster_.groups, is_small)) return false;
  join(NodeId(cluster_.size() + 1));
  return true;
}

void Operator::replace_disk(NodeId node) {
  lose_disk(node);
  join(node);
}

void Operator::contest_name(NodeId node) {
  contests_name_ = true;
  replace_disk(node);
}

// The node cannot register again while its link is cut, and is refused once the catalog has no seat
// for it. Voters are demoted in the order of their nodes, which leaves time for the transfer.
void Operator::elect_removed_node() {
  const NodeId node(cluster_.size());
  Process& leader = *cluster_.leader_of(catalog_group_id);
  if (leader.node() == node) return;
  const auto seat = [&] { return leader.catalog().group(catalog_group_id)->desired_on(node); };
  const raft::MemberId member = cluster::member_of(*seat());
  world_.cut(node, leader.node());
  leave(node);
  give(catalog::NodeDead{node, cluster_.process(node)->incarnation()});
  give(catalog::SetLeaving{{node}, true});
  const bool has_no_seat = world_.run_until([&] { return seat() == nullptr; }, 500ms);
  world_.mend(node, leader.node());
  if (!has_no_seat) return;
  cluster::Lane& lane = leader.lanes().of(catalog_group_id);
  lane.wake().groups().find(catalog_group_id)->hand_over(member, lane.reactor().now());
  const auto leads = [&] {
    const Process* current = cluster_.leader_of(catalog_group_id);
    return current != nullptr && current->node() == node;
  };
  if (world_.run_until(leads, 2s) && !world_.run_until([&] { return !leads(); }, 10s))
    world_.violation(fmt::format("node {} is being removed, but keeps leading the catalog", node));
}

void Operator::join(NodeId node) {
  world_.note(fmt::format("node {} comes with an empty disk", node));
  joining_.try_emplace(node, ++last_disk_);
}

void Operator::leave(NodeId node) {
  world_.note(fmt::format("node {} is told to leave", node));
  told_to_leave_.insert(node);
}

void Operator::steer(Steering steering, const char* word) {
  const GroupId group(static_cast<std::uint32_t>(world_.draw(1, roster_.groups.size() - 1)));
  const NodeId node = any_node();
  world_.note(fmt::format("{}: group {}, node {}", word, group, node));
  ++world_.tally[word];
  give(catalog::SteerGroups{steering, {group}, node});
}

void Operator::change() {
  if (roster_.nodes.empty()) return;
  if (!roster_.settled()) ++world_.tally["change during a change"];
  const NodeId node = any_node();
  const bool is_free = !told_to_leave_.contains(node) && !joining_.contains(node);
  const std::uint64_t what = world_.draw(0, 12);
  if (what <= 2 && cluster_.size() < 8) join(NodeId(cluster_.size() + 1));
  if (what >= 3 && what <= 5 && is_free && may_shrink()) leave(node);
  if (what == 6 && is_free && may_lose_disk()) {
    lose_disk(node);
    const bool for_good = may_shrink() && world_.chance(500);
    ++world_.tally[for_good ? "node lost and forgotten" : "disk replaced"];
    for_good ? leave(node) : join(node);
  }
  if (what == 7 && cluster_.up(node) && roster_.replicas_on(node) > 0)
    world_.tally["leave cancelled"] += told_to_leave_.erase(node);
  if (what == 8) steer(Steering::add_member, "add_member");
  if (what == 9 && !keeps_three_voters_) steer(Steering::delete_member, "delete_member");
  if (what == 10) steer(Steering::lead, "transfer_leadership");
  if (what == 11) steer(Steering::rebalance, "rebalance");
  if (what == 12 && cluster_.up(node)) {
    ++world_.tally["drain"];
    cluster_.process(node)->set_drained(true);
    world_.after(Milliseconds(world_.draw(100, 4'000)), [this, node] {
      if (cluster_.up(node)) cluster_.process(node)->set_drained(false);
    });
  }
}

std::optional<catalog::Recover> Operator::order_for(const std::set<NodeId>& survivors) {
  cluster::ReplicaInventory inventory{{survivors.begin(), survivors.end()}};
  for (const catalog::GroupInfo& group : roster_.groups) {
    raft::Index committed, survives;
    for (const auto& member : group.desired) {
      const raft::Status status =
          cluster_.process(member.node)->status(group.id).value_or(raft::Status());
      committed = std::max(committed, status.commit);
      if (!survivors.contains(member.node)) continue;
      if (status.durable != status.last) return std::nullopt;
      survives = std::max(survives, status.durable);
      inventory.groups[group.id].push_back({cluster::member_of(member), status});
    }
    if (survives < committed) return std::nullopt;
  }
  return cluster::plan_recovery(inventory);
}

bool Operator::recover_with(const std::set<NodeId>& survivors) {
  std::optional<catalog::Recover> order = order_for(survivors);
  if (!order) {
    world_.run_until(world_.now() + 3ms);
    return false;
  }
  ++world_.tally["forced recovery"];
  world_.note("forced recovery");
  cluster::Belonging& belonging = cluster_.config.belonging;
  order->former_ids = {belonging.cluster_id};
  order->cluster_id = ++belonging.cluster_id;
  belonging.recovery = order;
  for (const catalog::NodeInfo& node : roster_.nodes) {
    cluster_.crash(node.id);
    if (survivors.contains(node.id)) continue;
    cluster_.retire(node.id);
    leave(node.id);
  }
  // What the lost nodes have sent arrives nowhere: real streams are of one cluster id.
  world_.run_until(world_.now() + 1s);
  for (const NodeId node : survivors)
    cluster_.start(node);
  return true;
}

bool Operator::recover() {
  for (int tries = 0; tries < 100 && roster_.nodes.size() > 1 && unfinished().empty(); ++tries) {
    std::set<NodeId> survivors;
    while (survivors.size() < roster_.nodes.size() / 2)
      survivors.insert(any_node());
    if (recover_with(survivors)) return true;
  }
  return false;
}

// The follower is cut off once it has staged entries, and survives together with its leader.
void Operator::recover_during_transfer() {
  const GroupId group(1);
  const NodeId leader = cluster_.leader_of(group)->node();
  const NodeId follower(leader.value % cluster_.size() + 1);
  cluster_.crash(follower);
  world_.run_until(world_.now() + 3s);
  cluster_.start(follower);
  const SimStore& store = cluster_.process(follower)->store(group);
  if (!world_.run_until([&] { return store.staged(raft_group::raft_id(group)).has_value(); }, 2s))
    return;
  for (NodeId other(1); other.value <= cluster_.size(); ++other)
    world_.cut(other, follower);
  world_.run_until(world_.now() + 100ms);
  for (int tries = 0; tries < 100; ++tries)
    if (recover_with({leader, follower})) return;
}

std::string Operator::unfinished(const catalog::GroupInfo& group) {
  Process* leader = cluster_.leader_of(group.id);
  if (leader == nullptr) return "has no leader";
  const raft::Configuration members =
      leader->status(group.id).value_or(raft::Status()).configuration;
  if (!group.settled || members != cluster::configuration_of(group.desired))
    return "has not the members that are wished";
  const std::size_t voters = members.voters.size();
  if (voters % 2 == 0 && voters != 2) return "has an even number of voters";
  if (voters + group.wish.barred.size() < std::min<std::size_t>(3, roster_.nodes.size()))
    return "has too few voters";
  if (group.id != catalog_group_id && leader->node() != group.desired.front().node)
    return "has not the leader that is wished";
  for (const NodeId node : cluster_.serving())
    if (cluster_.process(node)->store(group.id).visible().contains(raft_group::raft_id(group.id)) !=
        group.names(node))
      return fmt::format("has a copy too many or too few on node {}", node);
  return {};
}

std::string Operator::unfinished() {
  if (roster_.nodes.empty()) return "the cluster is not founded";
  for (const catalog::GroupInfo& group : roster_.groups)
    if (const std::string what = unfinished(group); !what.empty())
      return fmt::format("group {} {}", group.id, what);
  for (const catalog::NodeInfo& node : roster_.nodes)
    if (node.leaving || node.away() || !node.description || told_to_leave_.contains(node.id))
      return fmt::format("node {} has neither come nor gone", node.id);
  return joining_.empty() && !cluster::plan_next(roster_) ? "" : "more is planned";
}

}  // namespace warren::simulation
