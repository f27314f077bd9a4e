// QueueWatch: records the lengths over time, the dead letters and the ignored acks of the queues
// that this node leads. It samples a queue only at the end of a period in which the queue changed,
// so an idle lane is not woken. Owned by QueryServer; each call runs on the reactor of the lane
// concerned.
#pragma once

#include <atomic>
#include <memory>
#include <span>
#include <vector>

#include "broker/cluster/lane/lanes.h"
#include "broker/inspect/node/ledger/loss_watch.h"
#include "broker/metrics/counts.h"

namespace warren {

class QueueWatch final : public queue_group::Observer {
 public:
  QueueWatch();
  ~QueueWatch() override;

  // Any thread. Changes applied before this call are not recorded.
  void start(const cluster::Lanes& lanes);

  // `counts` are the leader's current counts for the queue.
  metrics::Reading<metrics::Length> read(GroupId group, const queue::QueueCounts& counts,
                                         const metrics::Moments& moments);
  // These on the reactor of the lane with that index. REQUIRES: started.
  const metrics::Deaths& deaths(std::size_t lane) const;
  std::uint64_t ignored_acks(std::size_t lane) const;
  const inspect::LossWatch& losses(std::size_t lane) const;
  void forget_lengths(std::size_t lane);
  // The queues that entries have changed since the last call. Some may be listed twice.
  std::vector<QueueId> take_changed(std::size_t lane);

 private:
  class OfLane;

  void on_applied(GroupId group, const queue_group::QueueApplied& applied) override;
  void on_sent(GroupId, const session::ToClient&) override {}
  void on_event(GroupId, const queue_group::Event&) override {}
  void on_letters(GroupId group, std::span<const queue_group::DeadLetterAnswer> answers) override;

  std::vector<std::unique_ptr<OfLane>> of_lanes_;
  std::atomic<const cluster::Lanes*> lanes_{nullptr};  // set once the members above are initialized
};

// Returns the counts that listings show, or nothing if this lane does not lead the queue. A stream
// keeps messages whether or not they are acknowledged, so it shows none as unacknowledged.
std::optional<queue::QueueCounts> listed_counts(cluster::Lane& lane,
                                                const catalog::QueueInfo& queue);

}  // namespace warren
