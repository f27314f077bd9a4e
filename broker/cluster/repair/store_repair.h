// StoreRepair: routes damage reports (from reads, compactions and the scrub) and other nodes'
// requests for entries to the EntryRepair on each group's lane. Owned by the node, and destroyed
// after its reactors and the store's readers have stopped. Any thread.
#pragma once

#include <memory>
#include <vector>

#include "broker/cluster/lane/lanes.h"
#include "broker/cluster/repair/entry_audit.h"
#include "broker/cluster/repair/entry_repair.h"
#include "broker/cluster/repair/scrubber.h"
#include "broker/cluster/repair/state_repair.h"
#include "storage/integrity/damage_reports.h"

namespace warren::cluster {

class StoreRepair {
 public:
  struct Parts {
    storage::Database& database;
    storage::ReadPool& read_pool;
    const std::vector<std::unique_ptr<raft_group::DiskGroupStore>>& stores;  // one for each lane
    Lanes& lanes;
    peers::Wire& wire;
    NodeStatus& node_status;
  };

  explicit StoreRepair(const Parts& parts);
  ~StoreRepair();

  void start_scrub();  // call once the node is serving

 private:
  void on_damage(const storage::Damage& damage);
  void on_unknown_damage(const std::string& text);
  void start_audits(Milliseconds delay);

  storage::Database& database_;
  Lanes& lanes_;
  std::vector<std::unique_ptr<EntryRepair>> repairs_;  // each used on its lane
  std::vector<std::unique_ptr<EntryAudit>> audits_;    // likewise
  // These three are used on the first lane.
  Scrubber scrubber_;
  StateRepair state_repair_;
  BootTime quiet_until_{};
};

}  // namespace warren::cluster
