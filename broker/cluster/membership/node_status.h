// NodeStatus: this node's status in its cluster, for readers on any thread. It exists from the
// start of the node. Bootstrap, Member, LinkWatch, CatchUpWatch and Lanes write it.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/catalog/snapshot.h"
#include "broker/cluster/links/link_state.h"
#include "broker/inspect/cluster_rows.h"

namespace warren::cluster {

class NodeStatus {
 public:
  std::atomic<NodeId> self;                         // empty until the node has a cluster
  std::atomic<Incarnation> incarnation;             // empty between two incarnations
  std::atomic<BootTime> routes_until{BootTime(0)};  // when the routing lease expires
  // Changes before a lease that has expired is renewed, so that a reader cannot miss the gap.
  std::atomic<std::uint64_t> lease_lapses{0};
  std::atomic<bool> serving{false};
  std::atomic<bool> drained{false};      // by an operator: no clients and no leadership
  std::atomic<bool> is_stranded{false};  // see LinkTable

  std::atomic<bool> rolled_back{false};           // a peer remembers writes that the store has lost
  std::atomic<bool> voted_after_rollback{false};  // a leader was elected before it was noticed
  std::atomic<bool> diverged{false};              // a replica's history contradicts its leader's

  // The most recently applied catalog; null if there is none yet.
  std::shared_ptr<const catalog::Snapshot> catalog() const;
  void set_catalog(std::shared_ptr<const catalog::Snapshot> catalog);
  // For the log. Returns "another node" if the catalog does not list the node.
  std::string name_of(NodeId node) const;

  // Why the node is not serving yet; empty if it waits for nothing. A new reason is logged, but a
  // step of every normal start only at debug level.
  enum class Wait : std::uint8_t { notable, normal_step };
  std::string waiting_for() const;
  void wait_for(std::string what, Wait wait = Wait::notable);

  // Alarms tell `warrenctl status` what is wrong and what to do. They do not block clients. An
  // empty text clears the alarm.
  enum class Alarm : std::uint8_t { no_quorum, data_loss };
  void set_alarm(Alarm alarm, std::string text);
  void set_damage(GroupId group, std::string text);      // an alarm for each group
  void set_suspension(GroupId group, std::string text);  // likewise
  std::vector<std::string> alarms() const;

  void set_abstains(GroupId group, bool abstains);
  std::vector<GroupId> abstaining() const;  // the groups whose replica here does not vote

  void set_leads(GroupId group, bool leads);
  std::vector<GroupId> led() const;

  void set_links(LinkState links);
  LinkState links() const;

  void set_catch_up(const inspect::CatchUpState& state);
  inspect::CatchUpState catch_up() const;

  // Keeps the latest few elections of each group. A term that is already known is ignored.
  void add_election(const inspect::Election& election);
  std::vector<inspect::Election> elections() const;

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const catalog::Snapshot> catalog_;
  std::string waiting_for_;
  std::vector<GroupId> led_;
  std::vector<GroupId> abstaining_;
  LinkState links_;
  inspect::CatchUpState catch_up_;
  std::map<Alarm, std::string> alarms_;
  std::map<GroupId, std::string> damage_, suspensions_;
  std::map<GroupId, std::vector<inspect::Election>> elections_;
};

}  // namespace warren::cluster
