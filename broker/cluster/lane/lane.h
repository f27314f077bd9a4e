// Lane: all groups of one reactor, and this node's sessions with them. It decides the order of
// their work within a turn. Lives on its reactor; owned by Lanes.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "broker/catalog_group/catalog_replica.h"
#include "broker/cluster/failures/failure_watch.h"
#include "broker/cluster/lane/lane_reads.h"
#include "broker/cluster/lane/sessions.h"
#include "broker/cluster/lane/ticks.h"
#include "broker/cluster/placement/replica_mover.h"
#include "broker/queue_group/queue_replicas.h"

namespace warren::cluster {

// The parts of the node that a lane uses. They outlive the lane, and the callbacks run inside its
// turn.
struct LaneSurroundings {
  peers::Wire& wire;
  NodeStatus& node_status;
  const std::vector<EventSink*>& sinks;
  catalog_group::CatalogReplica::Publish on_catalog;  // leads to every lane's set_catalog()
  std::function<void(GroupId, const raft::Status&)> on_status;
  std::function<void(SessionId)> on_incarnation_ended;  // a group ended the incarnation
  std::function<void(catalog::Command)> define;         // without an answer
};

class Lane final : private raft::Transport {
 public:
  Lane(runtime::Scheduler& reactor, LaneConfig config, raft_group::GroupStore& store,
       const LaneSurroundings& around);

  runtime::Scheduler& reactor() const { return reactor_; }  // any thread
  std::uint64_t cluster_id() const { return config_.cluster_id; }
  void start();  // turns run from this call on
  void stop();
  // Call before each input to one of the lane's parts. Passes the elapsed ticks to Raft and
  // schedules a turn.
  Lane& wake();

  // The node's local group and its sessions begin and end with its incarnation.
  void begin_incarnation(SessionId session_id);
  void end_incarnation();
  void set_catalog(const std::shared_ptr<const catalog::Snapshot>& catalog,
                   const catalog::Effects& effects);
  void receive(NodeId from, session::ToHosts messages);
  void receive(NodeId from, session::ToClients messages);
  void on_peer(NodeId node, peers::PeerEvent event);

  raft_group::GroupSet& groups() { return groups_; }
  queue_group::QueueReplicas& queues() { return queues_; }
  catalog_group::CatalogReplica* catalog() { return catalog_.get(); }  // null on other lanes
  Sessions& sessions() { return sessions_; }
  LaneReads& reads() { return reads_; }
  ReplicaMover& mover() { return mover_; }
  FailureWatch& failures() { return failures_; }
  // Limits the cache of entries to a fraction of its configured size and the added bytes.
  void resize_cache(std::size_t added_bytes, std::size_t divisor);  // added for the whole node

 private:
  raft_group::GroupSet::Owner as_owner();
  void turn();
  bool decide(raft_group::Now now);
  bool turn_sessions(BootTime now);
  bool deliver(BootTime now);
  void sleep(BootTime turned);
  raft_group::Now time() const { return {reactor_.now(), Stamp(reactor_.wall_ms())}; }

  void to_leaders(NodeId from, session::ToHosts messages, BootTime now);
  void to_session(GroupId group, session::ToClient message);
  void send(std::uint32_t node, std::vector<raft::Message> urgent,
            std::vector<raft::Message> bulk) override;
  void send_snapshot(raft::GroupId group, raft::Term term, raft::MemberId to) override;

  runtime::Scheduler& reactor_;
  const LaneConfig config_;
  const LaneSurroundings& around_;
  OutgoingBatches outgoing_;
  queue_group::QueueReplicas queues_;
  std::unique_ptr<catalog_group::CatalogReplica> catalog_;
  raft_group::GroupSet groups_;
  Sessions sessions_;
  ReplicaMover mover_;
  FailureWatch failures_;
  Ticks ticks_;
  OldDataPace old_data_;
  LaneReads reads_;
  enum class Turn : std::uint8_t { none, due, running, again } turn_ = Turn::none;
};

}  // namespace warren::cluster
