#include "broker/cluster/leader_path.h"

#include <utility>

namespace warren::cluster {

namespace {
// Between two tries while nobody is known to lead: an election takes longer, a table look-up less.
constexpr Milliseconds retry_interval{20};
}  // namespace

NodeId Leaders::of(GroupId group) const {
  if (is_local(group)) return node_of_local(group);
  const auto status = groups.status(group);
  // Until it has begun, a fresh leader answers nobody.
  if (!status || (status->is_leader && !groups.leads(group))) return NodeId();
  return status->is_leader || is_told(group) ? NodeId(status->leader.node) : NodeId();
}

bool Leaders::is_told(GroupId group) const {
  const auto status = groups.status(group);
  const catalog::GroupInfo* info = catalog->group(group);
  return status && status->term != raft::Term() && (info == nullptr || info->desired_on(self));
}

void LeaderPath::lose(NodeId hint, BootTime now) {
  // A leader that just said "not me" is not asked again at once.
  retry_at_ = hint && hint != node_ ? now : now + retry_interval;
  hint_ = hint;
  node_ = NodeId();
}

bool LeaderPath::find(const Leaders& leaders, BootTime now) {
  if (node_ || now < retry_at_) return false;
  retry_at_ = now + retry_interval;
  NodeId chosen = leaders.of(group_);
  if (!chosen) chosen = std::exchange(hint_, NodeId());
  // A replica here would have told who leads. Without one the members are asked in turn.
  if (!chosen && !leaders.is_told(group_))
    if (const auto* info = leaders.catalog->group(group_); info && !info->desired.empty()) {
      const std::size_t desired = info->desired.size();
      const std::size_t i = turn_++ % (desired + info->former.size());
      chosen = (i < desired ? info->desired[i] : info->former[i - desired]).node;
    }
  if (!chosen || (chosen != leaders.self && !leaders.wire.reaches_leaders(chosen))) return false;
  node_ = chosen;
  return true;
}

}  // namespace warren::cluster
