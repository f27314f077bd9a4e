// QueueWatch: the lengths of the queues that this node leads, over time, and their deaths. It looks
// at a queue at the end of a period in which the queue changed, so an idle lane sleeps on. Owned by
// NodeAnswers; each call comes on the reactor of the lane that it concerns.
#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include "broker/cluster/lanes.h"
#include "broker/metrics/counts.h"

namespace warren {

class QueueWatch final : public queue_group::Observer {
 public:
  QueueWatch();
  ~QueueWatch() override;

  // Any thread. What is applied before is not seen.
  void start(const cluster::Lanes& lanes);

  // `counts`: what the queue's leader says now.
  metrics::Reading<metrics::Length> read(GroupId group, const queue::QueueCounts& counts,
                                         const metrics::Moments& moments);
  // Both on the reactor of the lane with that index. REQUIRES: started.
  const metrics::Deaths& deaths(std::size_t lane) const;
  void forget_lengths(std::size_t lane);

 private:
  class OfLane;

  void on_applied(GroupId group, const queue_group::QueueApplied& applied) override;
  void on_sent(GroupId, const session::ToClient&) override {}
  void on_event(GroupId, const queue_group::Event&) override {}

  std::vector<std::unique_ptr<OfLane>> of_lanes_;
  std::atomic<const cluster::Lanes*> lanes_{nullptr};  // set when the above is complete
};

// What listings show of it; nothing: this lane does not lead it. A stream keeps its messages
// whether they are acknowledged or not, and so has none that is unacknowledged.
std::optional<queue::QueueCounts> listed_counts(cluster::Lane& lane,
                                                const catalog::QueueInfo& queue);

}  // namespace warren
