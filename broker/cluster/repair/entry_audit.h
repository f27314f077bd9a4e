// EntryAudit: reads, one by one, the entries that the states of a lane's groups name, and reports
// those that are missing or unreadable. The scrub finds neither a missing entry nor the entries
// that a damaged table hides. It continues a pass that a restart has interrupted. Owned by
// StoreRepair; on its lane's reactor.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "broker/cluster/lane/lane.h"
#include "broker/runtime/timer.h"
#include "storage/group_log.h"
#include "storage/integrity/damage_reports.h"
#include "storage/integrity/scrub_position.h"
#include "storage/read_pool.h"

namespace warren::cluster {

class EntryAudit {
 public:
  using Report = std::function<void(const storage::Damage&)>;

  // Reads the file at `position_path`, which `pool` writes later.
  EntryAudit(Lane& lane, storage::GroupLog& log, storage::ReadPool& pool, std::string position_path,
             Report report);

  // Begins one pass after `delay`, unless one is running.
  void start(Milliseconds delay);

 private:
  void begin_pass();
  void save(std::optional<storage::ScrubPosition> position);
  void next_group();
  void read_piece();
  void on_read(const std::vector<storage::ReadEntry>& reads);
  const raft_group::Group* readable_group() const;

  Lane& lane_;
  storage::GroupLog& log_;
  storage::ReadPool& pool_;
  const std::string position_path_;
  const Report report_;
  std::optional<storage::ScrubPosition> resumed_from_;  // until the end of that pass
  BootTime saved_at_{};
  bool is_running_ = false;
  std::vector<raft::GroupId> groups_;  // left in this pass
  raft::GroupId group_;
  raft::Index last_;  // what `group_` had applied when its turn began
  raft::Index read_through_;
  std::size_t piece_entries_ = 1;
  runtime::Timer pause_;
};

}  // namespace warren::cluster
