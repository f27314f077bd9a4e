// EntryAudit: reads, one by one, the entries that the states of a lane's groups name, and reports
// those that are missing or unreadable. The scrub finds neither a missing entry nor the entries
// that a damaged table hides. Owned by StoreRepair; on its lane's reactor.
#pragma once

#include <cstddef>
#include <functional>
#include <vector>

#include "broker/cluster/lane/lane.h"
#include "broker/runtime/timer.h"
#include "storage/group_log.h"
#include "storage/index_runs.h"
#include "storage/integrity/damage_reports.h"

namespace warren::cluster {

class EntryAudit {
 public:
  using Report = std::function<void(const storage::Damage&)>;

  EntryAudit(Lane& lane, storage::GroupLog& log, Report report);

  // Begins one pass after `delay`, unless one is running.
  void start(Milliseconds delay);

 private:
  void next_group();
  void read_piece();
  void on_read(const std::vector<storage::ReadEntry>& reads);
  const raft_group::Group* readable_group() const;

  Lane& lane_;
  storage::GroupLog& log_;
  const Report report_;
  bool is_running_ = false;
  std::vector<raft::GroupId> groups_;  // left in this pass
  raft::GroupId group_;
  storage::IndexRuns named_;  // by `group_`, when its turn began
  raft::Index read_through_;
  std::size_t piece_entries_ = 1;
  runtime::Timer pause_;
};

}  // namespace warren::cluster
