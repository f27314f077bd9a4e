#include "broker/cluster/catch_up.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace warren::cluster {

namespace {

constexpr std::uint64_t next_round = 256;  // entries; as for a learner that gets its vote
constexpr std::size_t named = 3;           // of many groups: the rest is only counted

// Empty: it has all that it needs.
std::string lacks(const inspect::Group& group, NodeId self, bool is_to_vote, std::uint64_t missed) {
  const auto member = std::ranges::find(group.members, self, &inspect::GroupMember::node);
  if (member == group.members.end())
    return fmt::format("group {} has not taken it in yet", group.id.value);
  if (member->match < missed || !is_in_sync(*member, group))
    return fmt::format("group {} has sent {} of {} entries", group.id.value, member->match,
                       group.commit);
  if (member->voter != is_to_vote)
    return fmt::format("group {} has not given it its {} yet", group.id.value,
                       is_to_vote ? "vote" : "place as learner");
  return {};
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
                         std::span<const inspect::Group> groups, Missed& missed) {
  CatchUp found;
  for (const catalog::GroupInfo& info : wanted) {
    const auto own = std::ranges::find(info.desired, self, &catalog::MemberAssignment::node);
    if (own == info.desired.end()) continue;
    ++found.replicas;
    const auto group = std::ranges::find(groups, info.id, &inspect::Group::id);
    // Members that do not lead tell who belongs, and nobody as online.
    if (group == groups.end() ||
        !std::ranges::any_of(group->members, &inspect::GroupMember::online)) {
      found.without_leader.push_back(fmt::format("group {} has no leader", info.id.value));
      continue;
    }
    missed.try_emplace(info.id, group->commit);
    if (std::string what = lacks(*group, self, own->voter, missed[info.id]); !what.empty())
      found.missing.push_back(std::move(what));
  }
  return found;
}

}  // namespace warren::cluster
