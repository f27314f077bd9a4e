// Watcher: shows the checkers what one process applies and hands out, and how it stands after each
// turn.
#pragma once

#include <map>
#include <optional>

#include "broker/queue_group/leader/leader_config.h"
#include "tests/simulation/checkers/checkers.h"

namespace warren::simulation {

class Cluster;
class Process;

class Watcher final : public queue_group::Observer {
 public:
  Watcher(Cluster& cluster, Process& process) : cluster_(cluster), process_(process) {}

  void on_loaded();
  void on_entry(GroupId group, const raft::Entry& entry);
  void on_applied(GroupId group, const queue_group::QueueApplied& applied) override;
  void on_sent(GroupId group, const session::ToClient& message) override;
  void on_event(GroupId group, const queue_group::Event& event) override;
  void after_turn(std::size_t lane);

  // The node's session with the group flowed all the time since then, but for moments.
  bool reachable_since(GroupId group, BootTime since) const;

 private:
  struct Seen {
    Stamp stamp;  // the replicated time of what this incarnation of the replica has applied
    raft::Index applied;
    decltype(queue_group::QueueApplied::contents) contents;  // since on_applied()
    raft::Term led_term, led_in_removal;
    BootTime dispatcher_checked{}, flowed{}, long_outage_ended{};
  };

  std::optional<RetryChecker::LedGroup> led(GroupId group) const;
  void note_commit(GroupId group, raft::Index commit);
  void count_inherited_work(GroupId group);
  bool is_being_removed() const;
  void check_leader(GroupId group, Seen& seen);

  Cluster& cluster_;
  Process& process_;
  std::map<GroupId, Seen> groups_;
};

}  // namespace warren::simulation
