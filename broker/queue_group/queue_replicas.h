// QueueReplicas: the groups of queues on one lane, with the node's local group if it lives there.
// It decides whose turn it is to deliver. On that lane's reactor; pure.
#pragma once

#include <map>
#include <memory>

#include "broker/queue_group/local_group.h"
#include "broker/queue_group/queue_replica.h"

namespace warren::queue_group {

class QueueReplicas {
 public:
  QueueReplicas(LeaderConfig config, Tell tell);

  // In the place of the group's former replica.
  QueueReplica& make(GroupId group, raft_group::Ports& ports);
  void remove(GroupId group) { replicas_.erase(group); }
  void begin_local(SessionId life, raft_group::Send send, raft_group::Now now);
  void end_local();  // every stream is told
  LocalGroup* local() const { return local_.get(); }
  QueueReplica* find(GroupId group) const;
  QueueLeader* leader(GroupId group) const;  // null: another node leads it

  void set_catalog(std::shared_ptr<const catalog::Snapshot> catalog,
                   const catalog::Effects& effects);
  void set_floor(CatalogIndex floor);

  // As QueueLeader::deliver, of all together.
  bool deliver(CameFrom from, BootTime now, std::size_t& left);
  bool awaited() const;  // somebody waits for an entry

 private:
  LeaderSetting setting_;
  std::map<GroupId, std::unique_ptr<QueueReplica>> replicas_;
  std::unique_ptr<LocalGroup> local_;
  std::map<CameFrom, GroupId> delivered_;  // whose turn it was last
};

}  // namespace warren::queue_group
