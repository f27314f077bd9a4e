#include "broker/node/storage_limit/storage_ledger.h"

#include <algorithm>
#include <set>
#include <utility>

namespace warren {

service::StorageAccounts::Allowances StorageLedger::add(const StorageRound& round, BootTime now) {
  const bool is_electing = awaits_election(round, now);
  const bool is_current = add_groups(round) && !is_electing;
  std::map<std::string, Totals> totals;
  for (const auto& [id, group] : groups_)
    for (const proto::VhostBytes& row : group.vhosts())
      totals[row.vhost()].stored += row.stored_bytes();
  add_publishes(round, is_current, totals);
  std::erase_if(vhosts_, [&](const auto& item) { return !round.limits.contains(item.first); });
  service::StorageAccounts::Allowances allowances;
  for (const auto& [name, limit] : round.limits) {
    Vhost& vhost = vhosts_.try_emplace(name, Vhost{round.index, now}).first->second;
    vhost.is_reported = vhost.is_reported || now >= vhost.first_round + report_patience ||
                        have_leaders_reported(round, vhost.limited_at);
    allowances[name] = decide(vhost, limit, totals[name], now);
  }
  return allowances;
}

// A silent leader is no longer asked, and its followers may not have applied its last commits. Only
// its successor's report is certain to include them. The wait is bounded, because a group without a
// quorum must not use up the room of the vhosts that publish elsewhere.
bool StorageLedger::awaits_election(const StorageRound& round, BootTime now) {
  std::set<GroupId> led;
  for (const proto::StoredBytesReply& reply : round.replies)
    for (const proto::GroupBytes& row : reply.groups())
      if (row.leads()) led.emplace(row.group());
  const auto has_leader = [&](GroupId id) { return is_local(id) || led.contains(id); };
  if (std::ranges::all_of(round.groups, has_leader))
    leaderless_since_.reset();
  else if (!leaderless_since_)
    leaderless_since_ = now;
  return leaderless_since_ && now < *leaderless_since_ + report_patience;
}

// A group that no node reports keeps its last report. A deposed leader's report is older than its
// successor's. A local group numbers its entries from the start in each incarnation.
bool StorageLedger::add_groups(const StorageRound& round) {
  std::set<GroupId> reported;
  for (const proto::StoredBytesReply& reply : round.replies)
    for (const proto::GroupBytes& row : reply.groups()) {
      const GroupId id(row.group());
      reported.insert(id);
      proto::GroupBytes& known = groups_[id];
      if (is_local(id) || row.applied() >= known.applied()) known = row;
    }
  const std::set<GroupId> existing(round.groups.begin(), round.groups.end());
  std::erase_if(groups_, [&](const auto& item) { return !existing.contains(item.first); });
  const auto may_have_grown = [&](GroupId id) {
    if (reported.contains(id) || round.unanswered.empty()) return false;
    return !is_local(id) ||
           (groups_.contains(id) && std::ranges::count(round.unanswered, node_of_local(id)) > 0);
  };
  return std::ranges::none_of(round.groups, may_have_grown);
}

// Nodes do not measure at the same instant, so a publish that was decided during this round may be
// in no report. Only those that were decided before the previous round ended are certain to be.
void StorageLedger::add_publishes(const StorageRound& round, bool is_current,
                                  std::map<std::string, Totals>& totals) {
  std::map<NodeId, std::map<std::string, std::uint64_t>> measured;
  for (const proto::StoredBytesReply& reply : round.replies) {
    const NodeId node(reply.node());
    const auto known = measured_.find(node);
    auto& by_vhost = measured[node];
    for (const proto::VhostPublishes& row : reply.publishes()) {
      // The counts begin at 0 for a vhost that the node's previous reply did not name, and after a
      // restart of the node.
      const std::uint64_t before = std::min(
          known == measured_.end() ? UINT64_MAX : known->second[row.vhost()], row.decided_bytes());
      by_vhost[row.vhost()] = is_current ? row.decided_bytes() : before;
      Totals& total = totals[row.vhost()];
      total.unmeasured += row.admitted_bytes() - std::min(before, row.admitted_bytes());
      if (node == self_) total.admitted_here = row.admitted_bytes();
    }
  }
  measured_ = std::move(measured);
}

bool StorageLedger::have_leaders_reported(const StorageRound& round, CatalogIndex since) const {
  return std::ranges::all_of(round.groups, [&](GroupId id) {
    const auto known = groups_.find(id);
    if (known == groups_.end()) return is_local(id);
    return known->second.leads() && known->second.catalog_index() >= since.value;
  });
}

service::StorageAllowance StorageLedger::decide(Vhost& vhost, std::uint64_t limit,
                                                const Totals& totals, BootTime now) {
  service::StorageAllowance allowance{.limit_bytes = limit, .stored_bytes = totals.stored};
  const std::uint64_t room = limit - std::min(limit, totals.stored + totals.unmeasured);
  if (room > 0 || totals.stored >= limit)
    vhost.without_room_since.reset();
  else if (!vhost.without_room_since)
    vhost.without_room_since = now;
  allowance.is_full =
      totals.stored >= limit || now >= vhost.without_room_since.value_or(now) + undecided_patience;
  if (room == 0 || !vhost.is_reported) return allowance;
  const std::uint64_t step = std::min(room, std::max(limit / steps_per_limit, min_step_bytes));
  allowance.renew_at = totals.admitted_here + step / 2;
  allowance.admit_below = totals.admitted_here + step;
  return allowance;
}

}  // namespace warren
