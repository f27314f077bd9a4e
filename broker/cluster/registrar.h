// Registrar: decides who is a living member: it founds the catalog, enrols nodes, grants their
// leases, buries the dead and commits the planner's steps. Every node has one, on the catalog's
// lane; it acts while the node leads the catalog, and otherwise says who does.
#pragma once

#include <list>

#include "broker/cluster/failure_detector.h"
#include "broker/cluster/lane.h"
#include "broker/cluster/level_keeper.h"
#include "broker/cluster/member_config.h"
#include "broker/peers/questions.h"

namespace warren::cluster {

class Registrar {
 public:
  // All outlive it.
  Registrar(const MemberConfig& config, const Belonging& belonging, Milliseconds dead_refused,
            Lane& lane, peers::Wire& wire);

  void start();  // it answers from now on
  void stop();
  void on_catalog_leader();  // it may be another
  void plan();               // the layout may have changed

 private:
  template <typename Question>
  void answer(void (Registrar::*by)(const typename Question::Request&,
                                    const peers::Respond<Question>&));
  const catalog::Snapshot& catalog() const { return lane_.catalog()->catalog(); }
  bool leads() const { return runs_ && lane_.catalog()->leads(); }
  void command(catalog::Command command, catalog_group::CatalogLeader::Decided decided);

  void tick();
  void found();
  void raise_level(Level level);
  bool bury_the_dead(BootTime now);

  void check_name(const proto::RegisterRequest& request,
                  const peers::Respond<peers::Register>& respond);
  std::optional<proto::RegisterReply> refusal_of(const proto::RegisterRequest& request) const;
  void enrol(const proto::RegisterRequest& request, const peers::Respond<peers::Register>& respond);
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
  raft::Term term_;  // of what follows
  FailureDetector failures_;
  LevelKeeper levels_;
  Level raising_;                            // proposed, and not known to be committed; 0: none
  CatalogIndex planned_;                     // the layout that was planned last
  std::size_t commands_ = 0;                 // without an outcome
  std::list<proto::NodeAddress> enrolling_;  // the registrations among those
};

}  // namespace warren::cluster
