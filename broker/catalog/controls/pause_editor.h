// PauseEditor: records pauses in the catalog's tables. A short-lived value; pure.
#pragma once

#include "broker/base/result.h"
#include "broker/catalog/catalog.h"

namespace warren::catalog {

class PauseEditor {
 public:
  explicit PauseEditor(Tables& tables) : tables_(tables) {}

  Result<void> run(const PauseQueue& command, Applied& applied);
  // Adds a pause from a snapshot. Returns false if it is invalid.
  bool restore(QueuePause pause);

 private:
  void set_pause(const QueueInfo& queue, std::shared_ptr<const QueuePause> pause);

  Tables& tables_;
};

}  // namespace warren::catalog
