// LossWatch: notices the losses that nobody configured in the queues that one lane leads, logs
// them, and describes them for findings and metrics. Owned by QueueWatch; lives on the lane's
// reactor.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "broker/base/ids.h"
#include "broker/cluster/lane/lane.h"
#include "broker/inspect/ledger/queue_loss.h"
#include "broker/inspect/node/ledger/recent_losses.h"
#include "broker/metrics/counts.h"
#include "broker/queue/effects.h"
#include "broker/queue_group/dead_letter_job.h"

namespace warren::inspect {

class LossWatch {
 public:
  explicit LossWatch(cluster::Lane& lane) : lane_(lane) {}

  // Call these only for groups that the lane leads.
  void on_applied(const queue::Effects& effects);
  void on_letters(std::span<const queue_group::DeadLetterAnswer> answers);

  std::vector<QueueLoss> current() const;
  // Since the process started. Waiting dead letters are not counted.
  const metrics::Counts<LossKind>& totals() const { return totals_; }

 private:
  void note(const RecentLosses::Loss& loss);
  // Returns nothing if there is no longer anything to repair.
  std::optional<QueueLoss> describe(const RecentLosses::Loss& loss) const;

  cluster::Lane& lane_;
  RecentLosses recent_;
  metrics::Counts<LossKind> totals_;
};

}  // namespace warren::inspect
