// MovingQueues: queues of several kinds that an operator keeps moving between the groups, while
// MovingClients use them. A further queue is purged and deleted during its moves. While faults are
// on, nodes also crash in the middle of switches. One for a run.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "tests/simulation/cluster.h"
#include "tests/simulation/moves/move_checker.h"
#include "tests/simulation/moves/moving_client.h"

namespace warren::simulation {

class MovingQueues {
 public:
  explicit MovingQueues(Cluster& cluster)
      : cluster_(cluster), world_(cluster.world), checker_(cluster.world) {}

  void start();
  // Ends publishing and moving, waits until the queues are empty, and checks the run.
  void finish();

 private:
  Process* any_process();
  bool declare(Process& process, std::uint64_t reactor);
  void client_step(MovingClient* client);
  void operator_step();
  void abuse_doomed_queue(Process& process);
  void watch();
  void watch_switch(const catalog::Snapshot& catalog, const catalog::QueueMove& move);
  std::string leftover();
  std::string misplaced(const catalog::Snapshot& catalog, GroupId group,
                        const queue::Machine& machine) const;
  void check_commits() const;

  Cluster& cluster_;
  World& world_;
  MoveChecker checker_;
  MovingQueueIds queues_{};
  std::deque<MovingClient> clients_;
  bool is_running_ = false, is_draining_ = false;
  CatalogIndex watched_;  // the newest catalog that watch() has seen
  std::map<QueueId, GroupId> places_;
  struct Switch {
    CatalogIndex epoch;
    Term term;
    bool holds_messages = false;
  };
  std::map<QueueId, Switch> switches_;
};

}  // namespace warren::simulation
