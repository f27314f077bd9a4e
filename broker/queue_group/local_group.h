// LocalGroup: a node's group of exclusive and other non-durable queues. It has the same replica as
// a replicated group, but its log is in memory, and an entry is committed in the turn that proposes
// it. On one reactor; pure.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "broker/queue_group/queue_replica.h"

namespace warren::queue_group {

class LocalGroup final : private raft_group::Ports {
 public:
  // `life`: of the node; streams that mean another life are turned away.
  LocalGroup(SessionId life, raft_group::Send send, const LeaderSetting& setting,
             raft_group::Now now);

  GroupId id() const { return local_group_of(life_.node); }
  QueueReplica& replica() { return replica_; }
  void on_message(session::ToHost message, BootTime now);
  bool turn(BootTime now);  // true: more is due at once

 private:
  raft::ProposeResult propose(std::shared_ptr<const std::string> entry) override;
  void send(session::ToClient message) override { send_(id(), std::move(message)); }
  void read_entries(std::vector<EntryIndex> entries) override;
  std::optional<BootTime> led_at() const override { return std::nullopt; }
  void commit(BootTime now);

  const SessionId life_;
  const raft_group::Send send_;
  QueueReplica replica_;
  raft::Index last_{1};
  std::vector<raft::Entry> proposed_;
  std::map<raft::Index, raft::Entry> named_;
  std::vector<storage::ReadEntry> read_;
};

}  // namespace warren::queue_group
