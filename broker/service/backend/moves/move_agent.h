// MoveAgent: this node's share in each switch of a queue. When the catalog begins a switch, it
// stops all use of the queue on this node and tells the source group. When the catalog ends the
// switch, it takes the node's consumers to wherever the queue is, and lets the clients continue.
// Owned by Backend; lives on the reactor of the catalog's lane.
// docs/internals/decisions/0040-moving-a-queue.md.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "broker/catalog/snapshot.h"
#include "broker/cluster/lane/lanes.h"
#include "broker/queue_group/moves/queue_handover.h"
#include "broker/runtime/timer.h"
#include "broker/service/backend/group_key.h"
#include "broker/service/backend/moves/moving_groups.h"

namespace warren::service {

class MoveAgent final : private GroupSink {
 public:
  // `groups` has one for each lane. All arguments outlive the agent.
  MoveAgent(cluster::Lanes& lanes, std::vector<MovingGroups*> groups);

  void on_catalog(std::shared_ptr<const catalog::Snapshot> catalog);

 private:
  struct Switch {
    QueueId queue;
    GroupId source;
    CatalogIndex epoch;
    queue_group::ParkedQueue parked{};
    bool is_over = false;  // in the catalog; steps that are still running stop
    std::unique_ptr<runtime::Timer> retry{};
  };
  using Step = std::function<void(Switch&)>;

  runtime::Scheduler& reactor() const { return lanes_.of(catalog_group_id).reactor(); }
  Groups& own_groups() const { return *groups_[lanes_.index_of(catalog_group_id)]; }
  std::function<void()> continuation(const Switch& one, Step step);
  void on_reactors(
      const std::function<void(MovingGroups&)>& task, const std::function<void()>& then = [] {});
  template <typename Task>
  void on_lane(GroupId group, Task task);

  void begin_due();
  void begin(const catalog::QueueMove& move);
  void submit(const Switch& one, queue::MoveAction action);
  void on_outcomes(std::span<const queue::CommandOutcome> outcomes) override;
  void park(const Switch& one);
  void end(Switch& one);
  void hand_over(const Switch& one, GroupId target,
                 const std::vector<queue_group::MessagePlace>& places);
  void finish(QueueId queue, GroupId group, std::vector<MovingGroups::MovedPart> parts);
  void follow_queues(const catalog::Snapshot& before);

  cluster::Lanes& lanes_;
  const std::vector<MovingGroups*> groups_;
  std::shared_ptr<const catalog::Snapshot> catalog_;
  std::map<QueueId, Switch> switches_;
  std::set<QueueId> placed_;  // the queues that the reactors have redirects for
  GroupKey key_;              // opened on first use
};

}  // namespace warren::service
