// Sessions: this node's sessions with the groups of one lane, each with its own LeaderLocator. It
// decides when a session is created and when it ends. Owned by its Lane, which runs a turn after
// each call.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/catalog_group/catalog_session.h"
#include "broker/catalog_group/postponed_declares.h"
#include "broker/catalog_group/redeclarations.h"
#include "broker/cluster/lane/lane_config.h"
#include "broker/cluster/lane/leader_locator.h"
#include "broker/cluster/lane/outgoing_batches.h"
#include "broker/cluster/membership/node_status.h"
#include "broker/queue_group/moves/queue_handover.h"
#include "broker/queue_group/session/hold_recorder.h"
#include "broker/queue_group/session/queue_session.h"

namespace warren::cluster {

// The commands that one turn of a reactor produced for one group.
struct GroupCommands {
  GroupId group;
  std::vector<queue::ClientCommand> commands;
  queue_group::Together together = queue_group::Together::no;
  std::size_t sink = 0;   // index of the sink that sent them
  std::size_t bytes = 0;  // bytes that the sink counts as in transit
};

// A transient queue that was deleted, because it would have lacked confirmed messages.
struct EndedQueue {
  std::string vhost, name;
  BootTime at{};
};

class Sessions {
 public:
  // The parts must outlive the Sessions.
  struct Parts {
    const runtime::Scheduler& clock;
    const NodeStatus& node_status;
    OutgoingBatches& outgoing;
    std::function<void(catalog::Command)> define;  // from any lane, without an answer
  };

  Sessions(const LaneConfig& config, Leaders leaders, Parts parts);

  void begin(SessionId session_id);
  void end();  // answers all pending requests
  void set_catalog(std::shared_ptr<const catalog::Snapshot> catalog);
  void set_floor(CatalogIndex floor) { redeclarations_.on_floor(floor); }  // of LeaseReply
  const Leaders& leaders() const { return leaders_; }
  const std::deque<EndedQueue>& ended_queues() const { return ended_queues_; }  // the latest few

  // These forward to QueueSession. Between two incarnations of the node, each request fails.
  bool take(GroupCommands commands);  // false: publishers must wait
  void ask(GroupId group, queue_group::AnyQuery query, queue_group::Ticket ticket);
  void grant(GroupId group, const queue_group::Credit& credit);
  void close(GroupId group, std::uint64_t key, queue_group::Ticket ticket);
  void await_decided(GroupId group, queue_group::Ticket ticket, Milliseconds limit);
  void pause_consumers(const std::shared_ptr<void>& pending);  // of all sessions
  void resume_consumers();
  // Creates the session on first use. Null between two incarnations of the node.
  queue_group::QueueSession* session(GroupId group);
  // See queue_group::SessionMoves. If the incarnation has ended in between, the consumers are
  // cancelled.
  queue_group::QueueHandover hand_over(GroupId source, QueueId queue,
                                       const std::map<MessageId, MessageId>& new_ids);
  void take_over(GroupId target, const queue_group::QueueHandover& handover,
                 std::function<void()> done);
  // Only on the catalog's lane. `done` may run inside this call or inside a turn, so it must only
  // post.
  void define(const catalog::Command& command, Done<catalog::Outcome> done);

  void on_message(NodeId from, GroupId group, session::ToClient message);
  void on_peer(NodeId node, peers::PeerEvent event);
  void on_leader(GroupId group, NodeId leader);

  // Returns this node's incarnation if a group has ended it.
  std::optional<SessionId> turn(BootTime now);
  bool flows(GroupId group) const;  // the session is attached to a leader
  // The session, if it has ever been attached to a leader of the group.
  std::optional<SessionId> known_to(GroupId group) const;
  bool rest() const;  // true if no timeout is pending

 private:
  struct QueueLink {
    QueueLink(GroupId group, SessionId session_id, const queue_group::SessionConfig& config,
              queue_group::Notifications& notifications, Incarnation of_host)
        : locator(group),
          session(group, session_id, config, notifications, of_host),
          host(of_host),
          recorder(session_id.node, {node_of_local(group), of_host}) {}
    LeaderLocator locator;
    queue_group::QueueSession session;
    const Incarnation host;  // of the node that hosts a local group
    queue_group::HoldRecorder recorder;
    BootTime heard_at{0};       // the leader's last message
    BootTime leave_at = never;  // set while the leader is known to be replaced
    bool was_attached = false;
  };
  struct CatalogLink {
    LeaderLocator locator;
    catalog_group::CatalogSession session;
  };

  template <typename Visit>
  void with_link(GroupId group, Visit visit);
  template <typename Link, typename Ready>
  void carry(GroupId group, Link& link, Ready& ready, BootTime now);
  Incarnation incarnation_of(NodeId node) const;
  void follow_catalog(GroupId group, QueueLink& link) const;
  void leave_replaced_leader(GroupId group, QueueLink& link, BootTime now) const;
  void record_held(GroupId group, QueueLink& link, BootTime now);
  void note_ended_holders(const catalog::Snapshot& after);
  void note_ended_queues(std::vector<QueueId> queues, const std::string& reason);
  bool has_failed(GroupId group) const;
  void refuse_publishes(GroupCommands& given);
  bool turn_catalog(BootTime now);
  void await_lease(BootTime now);

  const LaneConfig& config_;
  const runtime::Scheduler& clock_;
  Leaders leaders_;
  const NodeStatus& node_status_;
  OutgoingBatches& outgoing_;
  const std::function<void(catalog::Command)> define_;
  std::optional<SessionId> session_id_;
  std::map<GroupId, QueueLink> links_;
  std::unique_ptr<CatalogLink> catalog_link_;
  catalog_group::PostponedDeclares postponed_;
  std::deque<EndedQueue> ended_queues_;
  catalog_group::Redeclarations redeclarations_;
  // No session connects to a queue group until the expired lease is renewed or the wait ends.
  BootTime expired_lease_{}, lease_wait_ends_{};
};

}  // namespace warren::cluster
