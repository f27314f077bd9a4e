// Lanes: the lanes of a node, one per reactor. It decides which reactor runs each piece of work,
// and in which order a new catalog is announced. Any thread: every call only posts.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "broker/cluster/lane/lane.h"
#include "broker/cluster/membership/node_status.h"

namespace warren::cluster {

class Lanes final : public peers::Receiver {
 public:
  struct Place {
    runtime::Scheduler* reactor;
    raft_group::GroupStore* store;
  };
  // Called on the catalog's lane, outside its turn.
  struct Events {
    std::function<void(std::shared_ptr<const catalog::Snapshot>)> on_routed;  // by every reactor
    std::function<void()> on_catalog_leader;                                  // it may have changed
    std::function<void(SessionId)> on_incarnation_ended;
    std::function<void(catalog::Command)> define;  // without an answer
  };

  Lanes(LaneConfig config, std::span<const Place> places, peers::Wire& wire,
        NodeStatus& node_status, Events events);
  // Call once per lane, in lane order, before anything runs.
  void add_sink(EventSink& sink) { sinks_.push_back(&sink); }

  std::size_t size() const { return lanes_.size(); }
  std::size_t index_of(GroupId group) const { return group.value % size(); }
  Lane& at(std::size_t index) const { return *lanes_[index]; }
  Lane& of(GroupId group) const { return at(index_of(group)); }
  // Runs `task` on each lane's reactor, and `then` on the reactor that finishes last.
  void for_each(
      const std::function<void(Lane&, EventSink&)>& task,
      const std::function<void()>& then = [] {}) const;

  void receive(std::vector<raft::Message> messages) override;
  void receive(NodeId from, session::ToHosts messages) override;
  void receive(NodeId from, session::ToClients messages) override;
  void on_peer(NodeId node, peers::PeerEvent event) override;

 private:
  template <typename Messages, typename Give>
  void distribute(Messages messages, Give give);
  void publish(const std::shared_ptr<const catalog::Snapshot>& catalog, catalog::Effects effects);
  void on_status(GroupId group, const raft::Status& status);
  void log_size_notices(const catalog::Snapshot& catalog, const catalog::Effects& effects) const;
  void tell(runtime::Task event) const { of(catalog_group_id).reactor().post(std::move(event)); }

  NodeStatus& node_status_;
  const Events events_;
  std::vector<EventSink*> sinks_;
  const LaneSurroundings around_;
  std::vector<runtime::Scheduler*> reactors_;
  std::vector<std::unique_ptr<Lane>> lanes_;
};

}  // namespace warren::cluster
