#include "broker/cluster/mover.h"

#include <utility>

#include "broker/cluster/membership.h"
#include "broker/runtime/log.h"

namespace warren::cluster {

namespace {

using raft_group::raft_id;

constexpr Milliseconds step_period{900};

// The voter that would lose least time as the next leader; null: nobody is there to lead.
const raft::MemberProgress* successor(const raft_group::GroupListing& group) {
  const raft::MemberProgress* best = nullptr;
  for (const auto& member : group.progress)
    if (member.voter && member.recently_active && member.member != group.status.leader &&
        (!best || member.match > best->match))
      best = &member;
  return best;
}

}  // namespace

void Mover::create_replicas(const catalog::Snapshot& catalog, BootTime now) {
  catalog.for_each_group([&](const catalog::GroupInfo& info) {
    if (info.id == catalog_group_id || !config_.has(info.id) || groups_.find(info.id)) return;
    for (const auto& assignment : info.desired)
      if (assignment.node == config_.self && assignment.disk == config_.disk)
        groups_.create(info.id, member_of(assignment), founding_configuration(info), now,
                       {config_.may_lack_replicas, assignment == info.desired.front()});
  });
}

void Mover::hand_over(runtime::Task done, BootTime deadline) {
  handed_over_ = std::move(done);
  deadline_ = deadline;
}

void Mover::tick(const catalog::Snapshot& catalog, BootTime now) {
  if (handed_over_ && (now >= deadline_ || !transfer_all())) std::exchange(handed_over_, {})();
  if (now < next_step_) return;
  next_step_ = now + step_period;
  catalog.for_each_group([this](const catalog::GroupInfo& info) {
    if (groups_.leads(info.id) && !info.desired.empty()) move_members(info);
  });
}

// False: none is left.
bool Mover::transfer_all() {
  bool any = false;
  for (const auto& group : groups_.listing())
    if (const auto* best = successor(group)) {
      groups_.driver().transfer(raft_id(group.group), best->member);
      any = true;
    }
  return any;
}

void Mover::move_members(const catalog::GroupInfo& wanted) {
  raft::Driver& driver = groups_.driver();
  const raft::GroupId id = raft_id(wanted.id);
  const raft::Status status = driver.status(id);
  if (!status.is_leader) return;  // since the last turn
  const MembershipStep step = next_membership_step(
      status.configuration, wanted.desired, driver.progress(id), status.leader, status.commit);
  if (const auto* change = std::get_if<ProposeConfiguration>(&step)) {
    runtime::log_info("group {}: changing its members to {} voters and {} learners", id.value,
                      change->configuration.voters.size(), change->configuration.learners.size());
    driver.propose_configuration(id, change->configuration);
  } else if (const auto* transfer = std::get_if<HandOver>(&step)) {
    driver.transfer(id, transfer->to);
  }
}

}  // namespace warren::cluster
