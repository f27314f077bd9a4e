// Member: this node's life in the cluster. It decides when a life begins, and when it is over. On
// the catalog's lane.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "broker/base/done.h"
#include "broker/cluster/enrolment.h"
#include "broker/cluster/lease_renewal.h"

namespace warren::cluster {

class Member {
 public:
  // All outlive it.
  struct Parts {
    Lanes& lanes;
    peers::Wire& wire;
    Standing& standing;
    LevelStore& levels;
  };

  Member(const MemberConfig& config, const Belonging& belonging, Milliseconds lease, Parts parts);

  // `refused`: another living node has this one's name, and it gives up.
  void start(std::function<void(Error)> refused);
  // Tells the cluster that this life is over, and begins no other.
  void leave(std::function<void()> done);
  void stop();

  // `done` must only post. A level rises once every node can read it, or `done` says who stands in
  // the way.
  void define(const catalog::Command& command, Done<catalog::Outcome> done);

  // Tells the catalog what has changed of this node, such as Standing::drained.
  void describe();

  // As Lanes::Events has them.
  void on_routed(std::shared_ptr<const catalog::Snapshot> catalog);
  void on_catalog_leader();
  void on_lost(SessionId life);

 private:
  Lane& lane() const { return with_.lanes.of(catalog_group_id); }
  std::deque<std::string> whom_to_ask() const;
  void learn_addresses(const catalog::Snapshot& catalog);
  bool on_enrolled(const proto::RegisterReply& reply);
  void begin_life();

  const MemberConfig& config_;
  const Parts with_;
  std::vector<peers::PeerAddress> addresses_;
  std::shared_ptr<const catalog::Snapshot> catalog_;  // that every reactor has
  LevelMember levels_;
  Enrolment enrolment_;
  LeaseRenewal lease_;
  std::function<void(Error)> refused_;
  enum class Phase : std::uint8_t {
    unstarted,
    enrols,
    awaits_catalog,
    lives,
    left
  } phase_ = Phase::unstarted;
  SessionId life_;
  bool describing_ = false;
};

}  // namespace warren::cluster
