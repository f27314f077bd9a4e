#include "broker/cluster/departure.h"

#include <algorithm>

#include "broker/cluster/catch_up.h"

namespace warren::cluster {

namespace {

using Others = std::map<NodeId, Leaving>;

// Does the group keep its majority without `self` and those who are `away`?
bool keeps_majority(const inspect::Group& group, NodeId self, const Others& others,
                    auto&& is_away) {
  // Between two leaders nobody knows who is in sync: whoever can be reached will be asked for a
  // vote.
  const bool is_led = std::ranges::any_of(group.members, &inspect::GroupMember::online);
  std::size_t voters = 0, here = 0, staying = 0, left = 0;
  bool is_voter = false;
  for (const inspect::GroupMember& member : group.members) {
    if (!member.voter) continue;
    ++voters;
    if (member.node == self) is_voter = true;
    const auto other = others.find(member.node);
    if (member.node == self || other == others.end()) continue;
    if (other->second == Leaving::no) ++staying;
    if (is_led && !is_in_sync(member, group)) continue;
    ++here;
    if (!is_away(member.node, other->second)) ++left;
  }
  const std::size_t majority = voters / 2 + 1;
  if (!is_voter || left >= majority) return true;
  // There is none to lose, none can be without this node, or all stop.
  return here + 1 < majority || voters - 1 < majority || staying == 0;
}

}  // namespace

Leaving next_step(NodeId self, Leaving own, std::span<const inspect::Group> groups,
                  const Others& others) {
  const auto all_keep = [&](auto&& is_away) {
    return std::ranges::all_of(groups, [&](const inspect::Group& group) {
      return keeps_majority(group, self, others, is_away);
    });
  };
  if (all_keep([](NodeId, Leaving how) { return how >= Leaving::claiming; }))
    return own == Leaving::claiming ? Leaving::gone : Leaving::claiming;
  // Who claims as well and has a higher number gives way, once it has asked again.
  const bool is_first = all_keep([self](NodeId node, Leaving how) {
    return how == Leaving::gone || (how == Leaving::claiming && node < self);
  });
  return own == Leaving::claiming && is_first ? Leaving::claiming : Leaving::waiting;
}

}  // namespace warren::cluster
