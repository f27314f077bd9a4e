// MoveEditor: applies the commands for queue moves to the catalog's tables. A short-lived value;
// pure.
#pragma once

#include "broker/base/result.h"
#include "broker/catalog/catalog.h"

namespace warren::catalog {

class MoveEditor {
 public:
  MoveEditor(Tables& tables, QueuePlacer& placer) : tables_(tables), placer_(placer) {}

  Result<void> run(const MoveQueue& command, Applied& applied);
  Result<void> run(const CancelMove& command, Applied& applied);
  Result<void> run(const SwitchQueue& command, Applied& applied);
  // Adds a move from a snapshot. Returns false if it is invalid.
  bool restore(const QueueMove& move);

 private:
  Result<void> check_level() const;
  Result<void> check_movable(const QueueInfo& queue) const;
  void set_group(const QueueInfo& queue, GroupId group);

  Tables& tables_;
  QueuePlacer& placer_;
};

}  // namespace warren::catalog
