// Mail: what one lane's turn has for other nodes and for reactors. It decides where each thing
// goes, and sends each of them one batch. Owned by its Lane.
#pragma once

#include <map>
#include <vector>

#include "broker/cluster/outlet.h"
#include "broker/peers/wire.h"

namespace warren::cluster {

class Mail {
 public:
  Mail(NodeId self, std::size_t lane, peers::Wire& wire, const std::vector<Outlet*>& outlets)
      : self_(self), lane_(lane), wire_(wire), outlets_(outlets) {}

  void add(NodeId node, GroupId group, session::ToHost message);
  void add(GroupId group, session::ToClient message);  // REQUIRES: for another node
  queue_group::GroupNews& news() { return news_; }
  void on_taken(std::size_t outlet, std::size_t octets) { taken_[outlet] += octets; }

  // For the leaders on this lane.
  session::ToHosts take_own() { return std::exchange(own_, {}); }
  void send();

 private:
  void tell(std::size_t outlet, queue_group::GroupNews news);

  const NodeId self_;
  const std::size_t lane_;
  peers::Wire& wire_;
  const std::vector<Outlet*>& outlets_;
  session::ToHosts own_;
  std::map<NodeId, session::ToHosts> to_hosts_;
  std::map<NodeId, session::ToClients> to_clients_;
  queue_group::GroupNews news_;
  std::map<std::size_t, std::size_t> taken_;  // octets by outlet, not told yet
};

}  // namespace warren::cluster
