// ArchiveOperator: gives the nodes their archivers, starts, changes and stops the archive, and
// takes the bucket away. It checks that the archive recovers by itself.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tests/simulation/archive/archive_checker.h"
#include "tests/simulation/plan.h"

namespace warren::simulation {

class ArchiveOperator {
 public:
  // REQUIRES: no node has started yet.
  ArchiveOperator(Cluster& cluster, const Workload& workload, Scenario scenario);

  // A lull in a storm, so that the next faults meet an archive that works. Returns its length.
  BootTime await_moment();
  // The archive must get all that is committed now, and every node must report it as current.
  // REQUIRES: the faults have ended, and every group has its members.
  void check_recovery();

  // These need a healthy cluster of three nodes.
  void play_long_outage();
  void play_deposed_leader();
  void play_hanging_upload();
  void play_slow_holds();

 private:
  void configure(Scenario scenario);
  void step();
  void on_hold(BootTime lasted);
  std::string why_not_current(const std::vector<raft::Index>& ends);
  bool await_current();
  void check_kept_log(Process& process, GroupId group);
  void wait(Milliseconds period) { world_.run_until(world_.now() + period); }

  Cluster& cluster_;
  World& world_;
  const Milliseconds keep_;
  Milliseconds lull_left_{8000};
  SimBucket bucket_;
  std::optional<ArchiveChecker> checker_;
};

}  // namespace warren::simulation
