// Finds the offsets at which truncated streams begin their new leader epoch, and commits them.
// Everything runs on the reactor of its ports. docs/internals/decisions/0063-leader-epochs.md.
#pragma once

#include <optional>
#include <vector>

#include "broker/base/done.h"
#include "broker/catalog/topics/epoch_table.h"
#include "broker/runtime/timer.h"
#include "broker/service/backend/definitions.h"
#include "broker/service/log/log.h"

namespace warren::service {

struct TruncatedStream {
  catalog::Truncation truncation;
  std::optional<std::vector<catalog::EpochStart>> saved{};  // as in catalog::StartEpochs
};

// A stream that fails does not stop the others. `done` may run within the call.
// REQUIRES: catalog::awaits_epoch() has been true for each stream since its truncation.
void start_epochs(Log& log, Definitions& definitions, std::vector<TruncatedStream> streams,
                  Done<void> done);

// Calls start_epochs() after a forced recovery, until no stream is left. Each node has one.
class RecoveryEpochs {
 public:
  RecoveryEpochs(runtime::Scheduler& reactor, Log& log, Definitions& definitions)
      : log_(log), definitions_(definitions), timer_(reactor) {}

  void on_catalog(const catalog::Snapshot& catalog);
  void stop();

 private:
  void run();

  Log& log_;
  Definitions& definitions_;
  runtime::Timer timer_;
  bool is_active_ = false, is_stopped_ = false;
};

}  // namespace warren::service
