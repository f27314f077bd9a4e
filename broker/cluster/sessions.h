// Sessions: this node's sessions with the groups of one lane, each on its path to a leader. It
// decides when a session is made, and when it is over. Owned by its Lane, which turns after each
// call.
#pragma once

#include <map>
#include <memory>
#include <optional>

#include "broker/catalog_group/catalog_session.h"
#include "broker/catalog_group/postponed_declares.h"
#include "broker/cluster/lane_config.h"
#include "broker/cluster/leader_path.h"
#include "broker/cluster/mail.h"
#include "broker/queue_group/queue_session.h"

namespace warren::cluster {

// What one turn of a reactor has for one group.
struct GroupCommands {
  GroupId group;
  std::vector<queue::ClientCommand> commands;
  queue_group::Together together = queue_group::Together::no;
  std::size_t outlet = 0;  // that they come from
  std::size_t octets = 0;  // that it counts as on their way
};

class Sessions {
 public:
  Sessions(const LaneConfig& config, const runtime::Scheduler& clock, Leaders leaders, Mail& mail);

  void begin(SessionId life);
  void end();  // whoever waits is answered
  void set_catalog(std::shared_ptr<const catalog::Snapshot> catalog);
  const Leaders& leaders() const { return leaders_; }

  // As QueueSession has them. Between two lives of the node each is answered as failed.
  bool take(GroupCommands commands);  // false: publishers are to wait
  void ask(GroupId group, queue_group::Question question, queue_group::Ticket ticket);
  void grant(GroupId group, const queue_group::Credit& credit);
  void close(GroupId group, std::uint64_t key, queue_group::Ticket ticket);
  void await_decided(GroupId group, queue_group::Ticket ticket, Milliseconds limit);
  // On the catalog's lane. `done` may come from inside the call or the turn, and must only post.
  void define(const catalog::Command& command, Done<catalog::Outcome> done);

  void on_message(NodeId from, GroupId group, session::ToClient message);
  void on_peer(NodeId node, peers::PeerEvent event);
  void on_leader(GroupId group, NodeId leader);

  // The life that a group has ended, if one has.
  std::optional<SessionId> turn(BootTime now);
  bool flows(GroupId group) const;  // the session is attached to a leader
  bool rest() const;                // no time limit runs

 private:
  struct QueueLink {
    QueueLink(GroupId group, SessionId life, const queue_group::SessionConfig& config,
              queue_group::GroupNews& news, Incarnation of_host)
        : path(group), session(group, life, config, news, of_host), host(of_host) {}
    LeaderPath path;
    queue_group::QueueSession session;
    const Incarnation host;  // of a local group's node
  };
  struct CatalogLink {
    LeaderPath path;
    catalog_group::CatalogSession session;
  };

  queue_group::QueueSession* session(GroupId group);
  template <typename Visit>
  void with_link(GroupId group, Visit visit);
  template <typename Link, typename Ready>
  void carry(GroupId group, Link& link, Ready& ready, BootTime now);
  Incarnation life_of(NodeId node) const;
  void abandon_if_gone(GroupId group, QueueLink& link) const;
  bool turn_catalog(BootTime now);

  const LaneConfig& config_;
  const runtime::Scheduler& clock_;
  Leaders leaders_;
  Mail& mail_;
  std::optional<SessionId> life_;
  std::map<GroupId, QueueLink> links_;
  std::unique_ptr<CatalogLink> catalog_link_;
  catalog_group::PostponedDeclares postponed_;
};

}  // namespace warren::cluster
