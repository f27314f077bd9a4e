// LaneReads: the readers of streams on the replicas of one lane. It shares a turn's budget and the
// disk among the groups. Owned by its Lane; lives on its reactor.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>

#include "broker/cluster/lane/lane_config.h"
#include "broker/queue_group/reads/replica_query.h"

namespace warren::queue_group {
class QueueReplicas;
class ReplicaReads;
struct LoadSetting;
}  // namespace warren::queue_group

namespace warren::raft_group {
class GroupSet;
}

namespace warren::cluster {

class LaneReads {
 public:
  // These outlive it.
  struct Parts {
    runtime::Scheduler& reactor;
    raft_group::GroupSet& groups;
    queue_group::QueueReplicas& queues;
    raft_group::GroupStore& store;
  };

  // `wake` schedules a turn of the lane.
  LaneReads(const LaneConfig& config, const Parts& parts, std::function<void()> wake);
  ~LaneReads();

  // The lane must take a turn afterwards.
  void ask(const queue_group::ReplicaQuery& query, queue_group::ReplicaAsker asker);
  // Call it in every turn. Old data is paced while `is_awaited`, which means that a client waits
  // for a commit. Returns true if more work is ready.
  bool serve(BootTime now, bool is_awaited);
  // Call it before the group's replica is destroyed.
  void remove(GroupId group);
  void stop();
  // Sets how much the entries that were read ahead may take, from the size of the lane's cache.
  void set_cache_bytes(std::size_t bytes);

 private:
  using Serve = bool (queue_group::ReplicaReads::*)(BootTime, std::size_t&);
  bool serve_in_turns(Serve serve, GroupId& last, BootTime now, std::size_t& left);

  const Parts parts_;
  const std::size_t turn_bytes_;
  const std::unique_ptr<queue_group::LoadSetting> setting_;
  OldDataPace pace_;
  const std::shared_ptr<const AwaitingLanes> publishing_;
  BootTime quiet_from_{0};  // until then, old data is served in small units
  std::map<GroupId, std::unique_ptr<queue_group::ReplicaReads>> replicas_;
  GroupId last_recent_, last_old_;  // the groups that were served first, for round-robin
  bool is_stopped_ = false;
};

}  // namespace warren::cluster
