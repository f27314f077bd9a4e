#include "broker/cluster/placement/move_traffic.h"

#include <algorithm>
#include <iterator>
#include <vector>

namespace warren::cluster {

MoveTraffic::MoveTraffic(const catalog::Roster& roster) {
  for (const catalog::GroupInfo& group : roster.groups)
    if (group.id != catalog_group_id && !group.settled) add(roster, group);
}

std::uint64_t MoveTraffic::outgoing_mib(NodeId node) const {
  const auto at = outgoing_mib_.find(node);
  return at == outgoing_mib_.end() ? 0 : at->second;
}

void MoveTraffic::add(const catalog::Roster& roster, const catalog::GroupInfo& group) {
  using Member = catalog::MemberAssignment;
  const auto runs = [&](const Member& member) {
    const catalog::NodeInfo* node = roster.node(member.node);
    return node != nullptr && node->disk == member.disk && !node->away();
  };
  for (const Member& member : group.former)
    if (runs(member)) outgoing_mib_[member.node] += group.size_mib;

  const CatalogIndex newest = std::ranges::max(group.desired, {}, &Member::assigned).assigned;
  bool is_copied = false;
  for (const Member& member : group.desired) {
    if (member.assigned != newest) continue;
    receivers_.insert(member.node);
    is_copied |= runs(member);
  }
  if (!is_copied) return;  // a move that waits for its receiver does not occupy the sender

  // A leader whose own replica moves keeps leading until its successor votes.
  std::vector<Member> leaders = group.desired;
  leaders.insert(std::next(leaders.begin()), group.former.begin(), group.former.end());
  const auto leader = std::ranges::find_if(
      leaders, [&](const Member& member) { return member.assigned != newest && runs(member); });
  if (leader != leaders.end()) senders_.insert(leader->node);
}

}  // namespace warren::cluster
