// DamageLog: logs for the operator what is damaged on one lane, what was repaired, and which queues
// the remaining damage affects. A file with thousands of damaged entries produces only a few lines.
// Damage that cannot be repaired also raises an alarm. Owned by EntryRepair, on its lane.
#pragma once

#include <map>
#include <string>

#include "broker/cluster/lane/lane.h"
#include "broker/runtime/timer.h"

namespace warren::cluster {

class DamageLog {
 public:
  DamageLog(Lane& lane, NodeStatus& node_status)
      : lane_(lane), node_status_(node_status), summary_(lane.reactor()) {}

  // `error` names the file.
  void on_found(raft::GroupId group, raft::Index index, const std::string& error);
  void on_repaired() { count(repaired_); }
  void on_discarded() { count(discarded_); }
  // The entries for which no good copy was found, with their errors, by group.
  using Stuck = std::map<raft::GroupId, std::map<raft::Index, std::string>>;
  void on_stuck(const Stuck& stuck);

 private:
  struct Told {
    std::size_t entries = 0;
    BootTime at{};
  };
  void count(std::size_t& counter);
  std::string affected_queues(raft::GroupId group, const Stuck::mapped_type& entries) const;

  Lane& lane_;
  NodeStatus& node_status_;
  std::map<std::string, BootTime> errors_;  // recently logged errors, and when
  std::map<raft::GroupId, Told> told_;
  std::size_t repaired_ = 0, discarded_ = 0;  // since the last summary
  runtime::Timer summary_;
};

}  // namespace warren::cluster
