#include "broker/cluster/recovery.h"

#include <algorithm>
#include <utility>

#include "broker/catalog/command_codec.h"
#include "raft/configuration.h"

namespace warren::cluster {

namespace {

using Replicas = std::vector<ReplicaReport>;

std::pair<raft::Term, raft::Index> log_of(const ReplicaReport& replica) {
  return {replica.status.durable_term, replica.status.durable};
}

bool votes_for(const ReplicaReport& voter, const ReplicaReport& candidate) {
  return raft::is_voter(candidate.status.configuration, voter.member) && !voter.status.abstaining &&
         !candidate.status.abstaining && log_of(voter) <= log_of(candidate);
}

bool can_elect(const Replicas& replicas) {
  return std::ranges::any_of(replicas, [&](const ReplicaReport& candidate) {
    const auto votes = std::ranges::count_if(
        replicas, [&](const ReplicaReport& voter) { return votes_for(voter, candidate); });
    return votes_for(candidate, candidate) &&
           2 * votes > std::ssize(candidate.status.configuration.voters);
  });
}

// It has all that any of the others knows to be committed (Raft thesis §3.6.1).
const ReplicaReport& newest(const Replicas& replicas) {
  return *std::ranges::max_element(replicas, {}, log_of);
}

catalog::MemberAssignment voter_of(const ReplicaReport& replica) {
  const raft::MemberId member = replica.member;
  return {NodeId(member.node), DiskId(member.disk), CatalogIndex(member.assigned)};
}

}  // namespace

std::map<GroupId, Stamp> groups_without_majority(const Survey& survey,
                                                 const catalog::Roster& roster) {
  std::map<GroupId, Stamp> found;
  for (const catalog::GroupInfo& group : roster.groups) {
    const auto at = survey.groups.find(group.id);
    if (at == survey.groups.end())
      found[group.id] = Stamp();
    else if (!can_elect(at->second))
      found[group.id] = newest(at->second).stamp;
  }
  return found;
}

NodeId newer_catalog(const Survey& survey, NodeId self) {
  const Replicas& replicas = survey.groups.at(catalog_group_id);
  const ReplicaReport& heir = newest(replicas);
  const bool lags = std::ranges::any_of(replicas, [&](const ReplicaReport& one) {
    return one.member.node == self.value && log_of(one) < log_of(heir);
  });
  return lags && !can_elect(replicas) ? NodeId(heir.member.node) : NodeId();
}

catalog::Recover plan_recovery(const Survey& survey) {
  catalog::Recover plan{.survivors = survey.nodes};
  for (const auto& [id, replicas] : survey.groups) {
    const ReplicaReport& heir = newest(replicas);
    if (heir.status.durable == raft::Index()) continue;
    catalog::RecoveredGroup& group = plan.groups.emplace_back(id);
    if (can_elect(replicas)) continue;
    group.voters.push_back(voter_of(heir));
    for (const ReplicaReport& other : replicas) {
      group.term = std::max(group.term, other.status.term.value + 1);
      if (&other != &heir && votes_for(other, heir)) group.voters.push_back(voter_of(other));
    }
  }
  return plan;
}

std::optional<catalog::Recover> decode_recovery(std::string_view octets) {
  const auto command = catalog::decode_command(octets);
  if (!command || !std::holds_alternative<catalog::Recover>(*command)) return std::nullopt;
  return std::get<catalog::Recover>(*command);
}

}  // namespace warren::cluster
