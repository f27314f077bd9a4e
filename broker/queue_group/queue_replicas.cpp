#include "broker/queue_group/queue_replicas.h"

#include <algorithm>
#include <utility>

namespace warren::queue_group {

QueueReplicas::QueueReplicas(LeaderConfig config, Tell tell)
    : setting_{std::move(config), std::move(tell), std::make_shared<const catalog::Snapshot>()} {}

QueueReplica& QueueReplicas::make(GroupId group, raft_group::Ports& ports) {
  return *(replicas_[group] = std::make_unique<QueueReplica>(group, ports, setting_));
}

void QueueReplicas::begin_local(SessionId host, raft_group::Send send, raft_group::Now now) {
  local_ = std::make_unique<LocalGroup>(host, std::move(send), setting_, now);
}

void QueueReplicas::end_local() {
  if (auto local = std::exchange(local_, nullptr)) local->replica().end(NodeId());
}

QueueReplica* QueueReplicas::find(GroupId group) const {
  if (local_ && group == local_->id()) return &local_->replica();
  const auto at = replicas_.find(group);
  return at == replicas_.end() ? nullptr : at->second.get();
}

QueueLeader* QueueReplicas::leader(GroupId group) const {
  const QueueReplica* replica = find(group);
  return replica == nullptr ? nullptr : replica->leader();
}

void QueueReplicas::set_catalog(std::shared_ptr<const catalog::Snapshot> catalog,
                                const catalog::Effects& effects) {
  setting_.catalog = std::move(catalog);
  for (auto& [id, replica] : replicas_)
    if (replica->leads())
      replica->as_leader(
          [&] { replica->leader()->reconciler().on_catalog(setting_.catalog, effects); });
  if (!local_) return;
  Reconciler& local = local_->replica().leader()->reconciler();
  local.set_floor(setting_.catalog->index());  // no other node resolves its batches
  local.on_catalog(setting_.catalog, effects);
}

void QueueReplicas::set_floor(CatalogIndex floor) {
  setting_.floor = floor;
  for (auto& [id, replica] : replicas_)
    if (replica->leads())
      replica->as_leader([&] { replica->leader()->reconciler().set_floor(floor); });
}

// The next turn starts with the group after the one that exhausted the budget. The local group has
// a separate budget of the same size, so that neither kind of group starves the other.
bool QueueReplicas::deliver(CameFrom from, BootTime now, std::size_t& left) {
  std::size_t left_locally = left;
  bool more = local_ && local_->replica().leader()->deliver(from, now, left_locally);
  GroupId& delivered = delivered_[from];
  auto at = replicas_.upper_bound(delivered);
  for (std::size_t i = 0; i < replicas_.size() && left > 0; ++i, ++at) {
    if (at == replicas_.end()) at = replicas_.begin();
    delivered = at->first;
    if (QueueLeader* leader = at->second->leader())
      at->second->as_leader([&] { more |= leader->deliver(from, now, left); });
  }
  left = std::min(left, left_locally);
  return more || left == 0;
}

void QueueReplicas::sleep(BootTime now) {
  if (local_) local_->replica().leader()->sleep(now);
  for (const auto& [id, replica] : replicas_)
    if (QueueLeader* leader = replica->leader()) leader->sleep(now);
}

bool QueueReplicas::awaited() const {
  return std::ranges::any_of(replicas_, [](const auto& item) {
    return item.second->leads() && item.second->leader()->entries().awaited();
  });
}

}  // namespace warren::queue_group
