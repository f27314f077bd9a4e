// Registrar: decides which nodes are live members. It initializes the catalog, registers nodes,
// grants their leases, declares failed nodes dead and commits the planner's steps. Every node has
// one, on the catalog's lane. It acts while the node leads the catalog, and otherwise redirects
// requests to the leader.
#pragma once

#include <list>

#include "broker/cluster/lane/lane.h"
#include "broker/cluster/membership/failure_detector.h"
#include "broker/cluster/membership/member_config.h"
#include "broker/cluster/upgrade/feature_level_coordinator.h"
#include "broker/peers/queries.h"

namespace warren::cluster {

class Registrar {
 public:
  // All references must outlive the Registrar.
  Registrar(const MemberConfig& config, const Belonging& belonging, const LaneConfig& lanes,
            Lane& lane, peers::Wire& wire);

  void start();  // starts answering requests
  void stop();
  void on_catalog_leader();  // the catalog's leader may have changed
  void plan();               // call when the layout may have changed

 private:
  template <typename QueryType>
  void answer(void (Registrar::*by)(const typename QueryType::Request&,
                                    const peers::Respond<QueryType>&));
  const catalog::Snapshot& catalog() const { return lane_.catalog()->catalog(); }
  bool leads() const { return runs_ && lane_.catalog()->leads(); }
  void command(catalog::Command command, catalog_group::CatalogLeader::Decided decided);

  void tick();
  void initialize_catalog();
  void resume_bootstrap();
  void raise_level(Level level);
  bool detect_dead_nodes(BootTime now);

  void check_name(const proto::RegisterRequest& request,
                  const peers::Respond<peers::Register>& respond);
  std::optional<proto::RegisterReply> refusal_of(const proto::RegisterRequest& request) const;
  void register_node(const proto::RegisterRequest& request,
                     const peers::Respond<peers::Register>& respond);
  void renew(const proto::LeaseRequest& request, const peers::Respond<peers::Lease>& respond);
  proto::LeaseReply grant(const proto::LeaseRequest& request);
  void on_applied(const proto::AppliedRequest& request,
                  const peers::Respond<peers::Applied>& respond);

  const MemberConfig& config_;
  const Belonging& belonging_;
  Lane& lane_;
  peers::Wire& wire_;
  runtime::Timer timer_;
  bool runs_ = false;
  raft::Term initialized_in_;  // the last term in which this node proposed the bootstrap
  raft::Term term_;            // the term that the following members refer to
  FailureDetector failures_;
  FeatureLevelCoordinator levels_;
  Level raising_;                              // proposed, and not known to be committed; 0: none
  CatalogIndex planned_;                       // the layout that was planned last
  std::size_t commands_ = 0;                   // commands that have no outcome yet
  std::list<proto::NodeAddress> registering_;  // the registrations among those commands
  std::list<NodeId> dying_;                    // the nodes that those commands declare dead
};

}  // namespace warren::cluster
