// QueueReplicas: the queue groups on one lane, including the node's local group if it is on that
// lane. It shares the delivery budget among them in round-robin order. On that lane's reactor;
// pure.
#pragma once

#include <map>
#include <memory>
#include <utility>

#include "broker/queue_group/local_group.h"
#include "broker/queue_group/queue_replica.h"

namespace warren::queue_group {

class QueueReplicas {
 public:
  QueueReplicas(LeaderConfig config, Tell tell);

  const IndexGauge& index_gauge() const { return setting_.config.index_gauge; }

  // Creates the group's replica, replacing any previous one.
  QueueReplica& make(GroupId group, raft_group::Ports& ports);
  void remove(GroupId group) { replicas_.erase(group); }
  void begin_local(SessionId host, raft_group::Send send, raft_group::Now now);
  void end_local();  // notifies every session's stream
  LocalGroup* local() const { return local_.get(); }
  QueueReplica* find(GroupId group) const;
  QueueLeader* leader(GroupId group) const;  // null unless this node leads the group
  // Reports an event as the group's leader does.
  void tell(GroupId group, Event event) const { setting_.tell(group, std::move(event)); }

  void set_catalog(std::shared_ptr<const catalog::Snapshot> catalog,
                   const catalog::Effects& effects);
  void set_floor(CatalogIndex floor);

  // Calls QueueLeader::deliver on all leaders, with a shared budget.
  bool deliver(CameFrom from, BootTime now, std::size_t& left);
  void sleep(BootTime now);  // see QueueLeader::sleep
  bool awaited() const;      // true if a client is waiting for an entry

 private:
  LeaderSetting setting_;
  std::map<GroupId, std::unique_ptr<QueueReplica>> replicas_;
  std::unique_ptr<LocalGroup> local_;
  std::map<CameFrom, GroupId> delivered_;  // the group served last, for round-robin
};

}  // namespace warren::queue_group
