#include "broker/cluster/mover.h"

#include <algorithm>
#include <utility>

#include "broker/cluster/membership.h"
#include "broker/runtime/log.h"

namespace warren::cluster {

namespace {

using raft_group::raft_id;

constexpr Milliseconds calm_look{900}, busy_look{100};
// A member is in sync when it has what was committed a round ago: entries differ too much in size
// to be counted.
constexpr Milliseconds round_time{500};
constexpr Milliseconds report_again{1000};
constexpr Milliseconds between_transfers{1000};
constexpr Milliseconds urged_for{10000};

}  // namespace

void Mover::begin_life(BootTime now) {
  lives_ = true;
  urged_ = catalog().layout().urged;
  on_placement(now);
}

void Mover::on_placement(BootTime now) {
  if (!lives_) return;
  next_look_ = now;
  if (std::exchange(urged_, catalog().layout().urged) != catalog().layout().urged)
    urged_until_ = now + urged_for;
  catalog().for_each_group([&](const catalog::GroupInfo& info) { keep_replica(info, now); });
}

void Mover::keep_replica(const catalog::GroupInfo& info, BootTime now) {
  if (info.id == catalog_group_id || !config_.has(info.id)) return;
  const catalog::MemberAssignment* own = info.member_on(config_.disk);
  if (const raft::MemberId here = with_.groups.driver().self(raft_id(info.id))) {
    const bool is_named = own != nullptr && member_of(*own) == here;
    if (is_named || here.assigned > info.changed.value || !with_.groups.remove(info.id)) return;
    runtime::log_info("group {} lives on other nodes: its copy here is deleted", info.id.value);
  }
  if (own != nullptr)
    with_.groups.create(info.id, member_of(*own), configuration_of(info.founding_members()), now,
                        {config_.may_lack_replicas, own == &info.desired.front()});
}

void Mover::hand_over(runtime::Task done, BootTime deadline) {
  handed_over_ = std::move(done);
  deadline_ = deadline;
}

void Mover::tick(BootTime now) {
  if (handed_over_ && (now >= deadline_ || !transfer_all())) std::exchange(handed_over_, {})();
  if (!std::exchange(stepping_, false) && now < next_look_) return;
  const catalog::NodeInfo* self = catalog().node(config_.self);
  const bool leaves = self != nullptr && self->leaving;
  bool busy = false;
  catalog().for_each_group([&](const catalog::GroupInfo& info) {
    // A node that is being forgotten gets no new life, but may be elected while it has its vote.
    // Then nobody else can take that vote away.
    const bool must_go = leaves && info.id == catalog_group_id && !info.desired_on(config_.self);
    if (lives_) keep_replica(info, now);
    if ((lives_ || must_go) && with_.groups.leads(info.id)) busy |= steer(info, now);
  });
  next_look_ = now + (busy ? busy_look : calm_look);
}

// Raft takes a member for active for seconds after its stream broke.
Mover::Progress Mover::progress_of(GroupId group) const {
  Progress progress = with_.groups.driver().progress(raft_id(group));
  for (raft::MemberProgress& one : progress)
    one.recently_active &= with_.leaders.wire.reaches_leaders(NodeId(one.member.node));
  return progress;
}

bool Mover::wants_lead(NodeId id) const {
  const catalog::NodeInfo* node = catalog().node(id);
  return node != nullptr && !node->away() && !node->drained();
}

// Each to the voter that would lose least time as the next leader. False: none is left.
bool Mover::transfer_all() {
  bool any = false;
  for (const raft::GroupId group : with_.groups.driver().groups()) {
    Progress heirs = progress_of(GroupId(group.value));
    std::erase_if(heirs, [](const auto& one) { return !one.voter || !one.recently_active; });
    if (heirs.empty()) continue;
    const auto rank = [this](const raft::MemberProgress& one) {
      return std::pair(one.match, wants_lead(NodeId(one.member.node)));
    };
    with_.groups.driver().transfer(group, std::ranges::max(heirs, {}, rank).member);
    any = true;
  }
  return any;
}

// True: something is left to do.
bool Mover::steer(const catalog::GroupInfo& info, BootTime now) {
  const raft::Status status = with_.groups.driver().status(raft_id(info.id));
  if (!status.is_leader) return false;  // since the last turn
  Lead& lead = leads_[info.id];
  if (lead.term != status.term) lead = {status.term, now, status.commit, status.commit};
  if (now >= lead.round_ends) {
    lead.at_last_round = std::exchange(lead.at_round, status.commit);
    lead.round_ends = now + round_time;
  }
  // With a lease that was asked for in this term, the catalog here is no older than any that a
  // former leader went by. An older one could bring back a member that is deleting its copy.
  // A node without a life steers the catalog alone, and as its leader has the newest.
  if (!lives_ || with_.standing.routes_until.load() - config_.lease > lead.since)
    move_members(info, status, lead, now);
  const bool misplaced = move_lead(info, lead, now);
  lead.at_last_look = status.commit;
  return misplaced || status.configuration != configuration_of(info.desired) ||
         (!info.settled && catalog().allows(catalog::layout_level));
}

void Mover::move_members(const catalog::GroupInfo& info, const raft::Status& status, Lead& lead,
                         BootTime now) {
  stepping_ |= !status.configuration_committed;
  if (!status.configuration_committed) return;
  raft::Driver& driver = with_.groups.driver();
  const raft::GroupId id = raft_id(info.id);
  const MembershipStep step = next_membership_step(
      status.configuration, info.desired, progress_of(info.id), status.leader, lead.at_last_round);
  if (const auto* change = std::get_if<ProposeConfiguration>(&step)) {
    const raft::Configuration& next = change->configuration;
    if (driver.propose_configuration(id, next).outcome != raft::ProposeOutcome::proposed) return;
    runtime::log_info("group {}: changing its members to {} voters and {} learners", id.value,
                      next.voters.size(), next.learners.size());
    stepping_ = true;
  } else if (const auto* transfer = std::get_if<HandOver>(&step)) {
    driver.transfer(id, transfer->to);
  } else if (!info.settled && catalog().allows(catalog::layout_level) && now >= lead.report_at &&
             status.configuration == configuration_of(info.desired)) {
    lead.report_at = now + report_again;
    // A deposed leader does not know what its successor has changed.
    with_.groups.confirm_lead(
        info.id, [this, settled = catalog::SettleGroup{info.id, info.changed}](bool leads) {
          if (leads) with_.on_settled(settled);
        });
  }
}

// True: another node is to lead.
bool Mover::move_lead(const catalog::GroupInfo& info, Lead& lead, BootTime now) {
  const Progress progress = progress_of(info.id);
  const auto is_fit = [&](const catalog::MemberAssignment& one, raft::Index commit) {
    return one.voter && wants_lead(one.node) && has_caught_up(progress, member_of(one), commit);
  };
  const auto give = [&](const catalog::MemberAssignment& heir) {
    return is_fit(heir, lead.at_last_look) &&
           with_.groups.driver().transfer(raft_id(info.id), member_of(heir)) ==
               raft::TransferOutcome::started;
  };
  if (with_.standing.drained) {
    // The next in the ring: below the layout's level nobody knows who else is drained.
    auto heirs = info.desired;
    std::ranges::rotate(heirs,
                        std::ranges::find(heirs, config_.self, &catalog::MemberAssignment::node));
    return !std::ranges::any_of(heirs, give);
  }
  // A new leader of the catalog would hold up declares, and gain nothing.
  if (info.id == catalog_group_id || !info.settled ||
      !is_fit(info.desired.front(), lead.at_last_round)) {
    lead.heir_fit_since = never;
    return false;
  }
  lead.heir_fit_since = std::min(lead.heir_fit_since, now);
  const bool is_time = config_.lead_patience > Milliseconds(0) && now >= next_transfer_ &&
                       now - lead.heir_fit_since >= config_.lead_patience;
  if ((is_time || now < urged_until_) && give(info.desired.front())) {
    next_transfer_ = now + between_transfers;
    lead.heir_fit_since = never;  // a transfer that fails holds up the group
  }
  return true;
}

}  // namespace warren::cluster
