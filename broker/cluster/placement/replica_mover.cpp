#include "broker/cluster/placement/replica_mover.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/cluster/placement/membership.h"
#include "broker/runtime/log.h"

namespace warren::cluster {

namespace {

using raft_group::raft_id;

constexpr Milliseconds calm_look{900}, busy_look{100};
// A member is in sync if it has what was committed one round ago. Entries vary too much in size to
// measure lag by their number.
constexpr Milliseconds round_time{500};
constexpr Milliseconds report_again{1000};
constexpr Milliseconds between_transfers{1000};
constexpr Milliseconds urged_for{10000};

}  // namespace

void ReplicaMover::begin_incarnation(BootTime now) {
  has_incarnation_ = true;
  urged_ = catalog().layout().urged;
  on_placement(now);
}

void ReplicaMover::on_placement(BootTime now) {
  if (!has_incarnation_) return;
  next_look_ = now;
  if (std::exchange(urged_, catalog().layout().urged) != catalog().layout().urged)
    urged_until_ = now + urged_for;
  catalog().for_each_group([&](const catalog::GroupInfo& info) { keep_replica(info, now); });
}

void ReplicaMover::set_link_ranks(LinkRanks ranks) {
  link_ranks_ = std::move(ranks);
  stepping_ = true;
}

void ReplicaMover::keep_replica(const catalog::GroupInfo& info, BootTime now) {
  if (info.id == catalog_group_id || !config_.has(info.id)) return;
  const catalog::MemberAssignment* own = info.member_on(config_.disk);
  if (const raft::MemberId here = with_.groups.driver().self(raft_id(info.id))) {
    const bool is_named = own != nullptr && member_of(*own) == here;
    if (is_named || here.assigned > info.changed.value || !with_.groups.remove(info.id)) return;
    runtime::log_info(
        "group {}: deleted this node's replica, because the group has moved to other nodes",
        info.id.value);
  }
  if (own != nullptr)
    with_.groups.create(
        info.id, member_of(*own), configuration_of(info.founding_members()), now,
        {config_.may_lack_replicas || with_.node_status.rolled_back, own == &info.desired.front()});
}

void ReplicaMover::hand_over(runtime::Task done, BootTime deadline) {
  handed_over_ = std::move(done);
  deadline_ = deadline;
  offers_.clear();
}

void ReplicaMover::tick(BootTime now) {
  if (handed_over_ && (now >= deadline_ || !transfer_all(now))) std::exchange(handed_over_, {})();
  if (!std::exchange(stepping_, false) && now < next_look_) return;
  const catalog::NodeInfo* self = catalog().node(config_.self);
  const bool leaves = self != nullptr && self->leaving;
  bool busy = false;
  catalog().for_each_group([&](const catalog::GroupInfo& info) {
    // A node that is being forgotten gets no new incarnation, but it may be elected while it is
    // still a voter. No other node can then remove its vote.
    const bool must_go = leaves && info.id == catalog_group_id && !info.desired_on(config_.self);
    if (has_incarnation_) keep_replica(info, now);
    if ((has_incarnation_ || must_go) && with_.groups.leads(info.id)) busy |= steer(info, now);
  });
  next_look_ = now + (busy ? busy_look : calm_look);
}

// Raft considers a member active for seconds after its stream broke, so check the stream too.
ReplicaMover::Progress ReplicaMover::progress_of(GroupId group) const {
  Progress progress = with_.groups.driver().progress(raft_id(group));
  for (raft::MemberProgress& one : progress)
    one.recently_active &= with_.leaders.wire.reaches_leaders(NodeId(one.member.node));
  return progress;
}

bool ReplicaMover::wants_lead(NodeId id) const {
  const catalog::NodeInfo* node = catalog().node(id);
  return node != nullptr && !node->away() && !node->drained();
}

// Transfers each group to the voter that can take over with the least delay. Returns false if no
// group is left to transfer. A voter that has given a group back is stopping too.
bool ReplicaMover::transfer_all(BootTime now) {
  bool any = false;
  for (const raft::GroupId group : with_.groups.driver().groups()) {
    Progress candidates = progress_of(GroupId(group.value));
    const raft::Term term = with_.groups.driver().status(group).term;
    std::erase_if(candidates, [&](const raft::MemberProgress& one) {
      const auto offer = offers_.find({group, one.member});
      return !one.voter || !one.recently_active || (offer != offers_.end() && offer->second < term);
    });
    if (candidates.empty()) continue;
    const auto rank = [this](const raft::MemberProgress& one) {
      return std::tuple(!one.is_slow, one.match, wants_lead(NodeId(one.member.node)));
    };
    const raft::MemberId best = std::ranges::max(candidates, {}, rank).member;
    if (with_.groups.find(GroupId(group.value))->hand_over(best, now))
      offers_.try_emplace({group, best}, term);
    any = true;
  }
  return any;
}

// Returns true if the group needs further steps.
bool ReplicaMover::steer(const catalog::GroupInfo& info, BootTime now) {
  const raft::Status status = with_.groups.driver().status(raft_id(info.id));
  if (!status.is_leader) return false;  // leadership was lost since the last turn
  Lead& lead = leads_[info.id];
  if (lead.term != status.term) {
    const raft::MemberId heir = lead.heir;
    lead = {status.term, now, status.commit, status.commit};
    lead.former_heir = heir;
  }
  if (now >= lead.round_ends) {
    lead.at_last_round = std::exchange(lead.at_round, status.commit);
    lead.round_ends = now + round_time;
  }
  // With a lease requested in this term, the catalog here is at least as new as any that a former
  // leader used. An older catalog could add back a member that is deleting its replica. A node that
  // is being forgotten gets no lease, but as the catalog's leader it has the newest catalog.
  const bool is_forgotten = info.id == catalog_group_id && !info.desired_on(config_.self);
  if (is_forgotten || with_.node_status.routes_until.load() - config_.lease > lead.since)
    move_members(info, status, lead, now);
  const bool misplaced = move_lead(info, lead, now);
  lead.at_last_look = status.commit;
  return misplaced || status.configuration != configuration_of(info.desired) ||
         (!info.settled && catalog().allows(catalog::layout_level));
}

void ReplicaMover::move_members(const catalog::GroupInfo& info, const raft::Status& status,
                                Lead& lead, BootTime now) {
  stepping_ |= !status.configuration_committed;
  if (!status.configuration_committed) return;
  raft::Driver& driver = with_.groups.driver();
  const raft::GroupId id = raft_id(info.id);
  std::vector<raft::MemberId> gone;
  for (const raft::MemberId voter : status.configuration.voters)
    if (is_gone(voter, catalog().node(NodeId(voter.node)))) gone.push_back(voter);
  // An heir that has worse links, or has given the group back, is chosen last.
  Progress progress = progress_of(info.id);
  for (raft::MemberProgress& one : progress)
    one.is_slow |= one.member == lead.former_heir ||
                   link_ranks_.leads_better(config_.self, NodeId(one.member.node), info.id);
  const MembershipStep step = next_membership_step(status.configuration, info.desired, progress,
                                                   status.leader, lead.at_last_round, gone);
  if (const auto* change = std::get_if<ProposeConfiguration>(&step)) {
    const raft::Configuration& next = change->configuration;
    if (driver.propose_configuration(id, next).outcome != raft::ProposeOutcome::proposed) return;
    runtime::log_info("group {}: changing its members to {} voters and {} learners", id.value,
                      next.voters.size(), next.learners.size());
    stepping_ = true;
  } else if (const auto* transfer = std::get_if<HandOver>(&step)) {
    if (with_.groups.find(info.id)->hand_over(transfer->to, now) && !lead.heir)
      lead.heir = transfer->to;
  } else if (!info.settled && catalog().allows(catalog::layout_level) && now >= lead.report_at &&
             status.configuration == configuration_of(info.desired)) {
    lead.report_at = now + report_again;
    // Confirm leadership first: a deposed leader does not know what its successor has changed.
    with_.groups.confirm_lead(
        info.id, [this, settled = catalog::SettleGroup{info.id, info.changed}](bool leads) {
          if (leads) with_.define(settled);
        });
  }
}

// Returns true if a voter with better links should lead. That may be a drained node, because the
// clients of other nodes would otherwise stop. A voter that is free to leave would hand the group
// back.
bool ReplicaMover::escape_bad_links(const catalog::GroupInfo& info, const Progress& progress,
                                    Lead& lead, BootTime now) {
  const GroupId group = info.id;
  const auto own = link_ranks_.of_node.find(config_.self);
  if (own == link_ranks_.of_node.end() || own->second.bad_links == 0) return false;
  const bool awaits_voters =
      !std::ranges::includes(with_.groups.driver().status(raft_id(group)).configuration.voters,
                             configuration_of(info.desired).voters);
  const raft::MemberProgress* best = nullptr;
  for (const raft::MemberProgress& one : progress) {
    const NodeId rival = best != nullptr ? NodeId(best->member.node) : config_.self;
    const catalog::MemberAssignment* seat = info.desired_on(NodeId(one.member.node));
    const bool is_replaced = seat != nullptr && member_of(*seat) != one.member;
    const bool stays = !is_replaced && (awaits_voters || (seat != nullptr && seat->voter));
    if (stays && one.voter && one.recently_active && !one.in_snapshot &&
        link_ranks_.leads_better(NodeId(one.member.node), rival, group))
      best = &one;
  }
  if (best == nullptr) return false;
  if (now >= lead.next_escape && !best->is_slow && best->match >= lead.at_last_round &&
      with_.groups.find(group)->hand_over(best->member, now))
    lead.next_escape = now + 2 * between_transfers;  // a failed transfer stalls the group
  return true;
}

// Returns true if another node should lead.
bool ReplicaMover::move_lead(const catalog::GroupInfo& info, Lead& lead, BootTime now) {
  const Progress progress = progress_of(info.id);
  if (escape_bad_links(info, progress, lead, now)) return true;
  const auto is_fit = [&](const catalog::MemberAssignment& one, raft::Index commit) {
    return one.voter && wants_lead(one.node) &&
           !link_ranks_.leads_better(config_.self, one.node, info.id) &&
           has_caught_up(progress, member_of(one), commit);
  };
  const auto give = [&](const catalog::MemberAssignment& new_leader) {
    return is_fit(new_leader, lead.at_last_look) &&
           with_.groups.find(info.id)->hand_over(member_of(new_leader), now);
  };
  if (with_.node_status.drained) {
    // Try the members in ring order, because below layout_level it is unknown which others are
    // drained.
    auto candidates = info.desired;
    std::ranges::rotate(
        candidates, std::ranges::find(candidates, config_.self, &catalog::MemberAssignment::node));
    return !std::ranges::any_of(candidates, give);
  }
  const auto is_preferred_but_slow = [&](const raft::MemberProgress& one) {
    return one.is_slow && one.member == member_of(info.desired.front());
  };
  // Moving the catalog's leader would delay declares and gain nothing.
  if (info.id == catalog_group_id || !info.settled ||
      std::ranges::any_of(progress, is_preferred_but_slow) ||
      !is_fit(info.desired.front(), lead.at_last_round)) {
    lead.preferred_fit_since = never;
    return false;
  }
  lead.preferred_fit_since = std::min(lead.preferred_fit_since, now);
  const bool is_time = config_.lead_patience > Milliseconds(0) && now >= next_transfer_ &&
                       now - lead.preferred_fit_since >= config_.lead_patience;
  if ((is_time || now < urged_until_) && give(info.desired.front())) {
    next_transfer_ = now + between_transfers;
    lead.preferred_fit_since = never;  // back off: a failed transfer stalls the group
  }
  return true;
}

}  // namespace warren::cluster
