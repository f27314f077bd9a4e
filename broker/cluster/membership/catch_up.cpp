#include "broker/cluster/membership/catch_up.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace warren::cluster {

namespace {

constexpr std::uint64_t next_round = 256;  // entries; the same as for promoting a learner
constexpr std::size_t named = 3;           // groups listed by name; the rest are only counted

// Describes what the replica lacks. Returns an empty string if it is ready.
std::string lacks(const inspect::Group& group, NodeId self, bool is_to_vote, std::uint64_t missed) {
  const auto member = std::ranges::find(group.members, self, &inspect::GroupMember::node);
  if (member == group.members.end())
    return fmt::format("group {} has not added this node yet", group.id.value);
  // Raft counts no entry of a snapshot until the whole of it is installed.
  if (member->match == 0 && group.commit > next_round)
    return fmt::format("group {} has not finished copying its data to this node", group.id.value);
  if (member->match < missed || !is_in_sync(*member, group))
    return fmt::format("group {} has replicated {} of {} entries", group.id.value, member->match,
                       group.commit);
  if (member->voter != is_to_vote)
    return fmt::format("group {} has not made this node a {} yet", group.id.value,
                       is_to_vote ? "voter" : "learner");
  return {};
}

// True if the replica is moving here from a node that still serves it, so that the group has all
// its voters without this one. Such moves can follow each other for days.
bool is_spare(const catalog::GroupInfo& info, const inspect::Group& group, NodeId self) {
  if (info.former.empty() || !info.desired_on(self)->voter) return false;
  std::ptrdiff_t voters = 0;
  for (const inspect::GroupMember& member : group.members) {
    if (!member.voter) continue;
    if (member.node == self || !is_in_sync(member, group)) return false;
    ++voters;
  }
  return voters >= std::ranges::count_if(info.desired, &catalog::MemberAssignment::voter);
}

}  // namespace

bool is_in_sync(const inspect::GroupMember& member, const inspect::Group& group) {
  return member.online && member.match + next_round >= group.commit;
}

std::string CatchUp::text() const {
  std::vector<std::string> all = missing;
  for (const std::string& group : without_leader)
    all.push_back(group);
  if (all.empty()) return {};
  const std::size_t more = all.size() - std::min(all.size(), named);
  const std::size_t left = all.size();
  all.resize(all.size() - more);
  return fmt::format("{} of {} replicas are in sync: {}{}", replicas - left, replicas,
                     fmt::join(all, ", "), more == 0 ? "" : fmt::format(", and {} more", more));
}

CatchUp look_at_replicas(NodeId self, std::span<const catalog::GroupInfo> wanted,
                         std::span<const inspect::Group> groups, Missed& missed,
                         std::span<const GroupId> abstaining) {
  CatchUp found;
  for (const catalog::GroupInfo& info : wanted) {
    const auto own = std::ranges::find(info.desired, self, &catalog::MemberAssignment::node);
    if (own == info.desired.end()) continue;
    const auto group = std::ranges::find(groups, info.id, &inspect::Group::id);
    if (group != groups.end() && is_spare(info, *group, self)) continue;
    ++found.replicas;
    // A member that is not the leader lists the members, but reports none as online.
    if (group == groups.end() ||
        !std::ranges::any_of(group->members, &inspect::GroupMember::online)) {
      found.without_leader.push_back(fmt::format("group {} has no leader", info.id.value));
      continue;
    }
    missed.try_emplace(info.id, group->commit);
    if (std::string what = lacks(*group, self, own->voter, missed[info.id]); !what.empty())
      found.missing.push_back(std::move(what));
    else if (std::ranges::count(abstaining, info.id) != 0)
      found.missing.push_back(fmt::format(
          "the replica of group {} does not vote until it has caught up", info.id.value));
  }
  return found;
}

}  // namespace warren::cluster
