// LeaseRenewal: decides when this node renews its routing lease, and tells the catalog's leader how
// far its reactors have come. Owned by Member, on the catalog's lane.
#pragma once

#include <functional>
#include <optional>

#include "broker/catalog_group/routing_lease.h"
#include "broker/cluster/lanes.h"
#include "broker/cluster/level_member.h"

namespace warren::cluster {

class LeaseRenewal {
 public:
  struct Times {
    Milliseconds lease, renewal;
  };
  struct Parts {
    Lanes& lanes;
    peers::Wire& wire;
    Standing& standing;
    LevelMember& levels;  // speaks in the requests
    std::function<void(SessionId)> on_dead;
  };

  LeaseRenewal(Times times, Parts parts);

  void begin(SessionId life);
  void end();                          // the lease is gone at once
  void on_routed(CatalogIndex index);  // every reactor has that catalog
  void on_leader();                    // it may be another
  void tick();                         // and again when it is due

 private:
  Lane& lane() const { return with_.lanes.of(catalog_group_id); }
  NodeId leader() const { return lane().sessions().leaders().of(catalog_group_id); }
  BootTime due(BootTime now) const;
  void renew(BootTime now);
  void on_reply(SessionId life, BootTime asked, const proto::LeaseReply& reply);
  void publish();
  void report();

  const Milliseconds renewal_;
  const Parts with_;
  runtime::Timer timer_;
  catalog_group::RoutingLease lease_;
  std::optional<SessionId> life_;
  BootTime asked_{0};
  bool asking_ = false;
  bool routable_ = false;
  CatalogIndex routed_, reported_, floor_;
  bool reporting_ = false;
};

}  // namespace warren::cluster
