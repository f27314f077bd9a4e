// Lanes: the lanes of a node, one a reactor. It decides on which reactor each thing runs, and in
// which order they hear of a new catalog. Any thread: every call only posts.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "broker/cluster/lane.h"
#include "broker/cluster/standing.h"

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
    std::function<void()> on_catalog_leader;                                  // it may be another
    std::function<void(SessionId)> on_life_ended;
    std::function<void(catalog::SettleGroup)> on_settled;
  };

  Lanes(LaneConfig config, std::span<const Place> places, peers::Wire& wire, Standing& standing,
        Events events);
  // One for each lane, in their order, before anything runs.
  void add_outlet(Outlet& outlet) { outlets_.push_back(&outlet); }

  std::size_t size() const { return lanes_.size(); }
  std::size_t index_of(GroupId group) const { return group.value % size(); }
  Lane& at(std::size_t index) const { return *lanes_[index]; }
  Lane& of(GroupId group) const { return at(index_of(group)); }
  // On each one's reactor. `then` runs on the one that is last.
  void for_each(
      const std::function<void(Lane&, Outlet&)>& task,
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
  void tell_of_copies(const catalog::Snapshot& catalog, const catalog::Effects& effects) const;
  void tell(runtime::Task event) const { of(catalog_group_id).reactor().post(std::move(event)); }

  Standing& standing_;
  const Events events_;
  std::vector<Outlet*> outlets_;
  const LaneSurroundings around_;
  std::vector<runtime::Scheduler*> reactors_;
  std::vector<std::unique_ptr<Lane>> lanes_;
};

}  // namespace warren::cluster
