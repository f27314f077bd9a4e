// ReactorEventSink: dispatches the lanes' events to the components of one reactor. Owned by
// Backend; lives on that reactor.
#pragma once

#include <map>
#include <memory>

#include "broker/cluster/lane/event_sink.h"
#include "broker/service/backend/dead_letter_worker.h"
#include "broker/service/backend/lane_groups.h"
#include "broker/service/backend/lane_replicas.h"
#include "broker/service/backend/member_definitions.h"
#include "broker/service/backend/moves/move_worker.h"
#include "broker/service/backend/moves/moving_groups.h"
#include "broker/service/backend/part_worker.h"
#include "broker/service/interceptor.h"
#include "broker/service/log/replica_log.h"
#include "broker/service/settings.h"

namespace warren::service {

class ReactorEventSink final : public cluster::EventSink {
 public:
  ReactorEventSink(std::size_t index, LaneGroups::Shared& node, MemberDefinitions::Define define,
                   Milliseconds time_limit, const Settings& settings = {});
  ~ReactorEventSink() override { end_keys(); }
  void end_keys() {  // see Groups::end_keys()
    groups_.end_keys();
    client_groups_.end_keys();
  }

  // Call these before the lane starts.
  void add_worker(const PartDefinition& part);
  void add_worker(queue::PartId part, std::unique_ptr<PartWorker> worker) {
    part_workers_[part] = std::move(worker);
  }

  const auto& workers() const { return part_workers_; }
  LaneGroups& groups() { return groups_; }
  MovingGroups& client_groups() { return client_groups_; }
  // `watch` gets each new catalog. Call it before the lane starts.
  using CatalogWatch = std::function<void(std::shared_ptr<const catalog::Snapshot>)>;
  void watch_catalog(CatalogWatch watch) { watch_catalog_ = std::move(watch); }
  Definitions& definitions() { return definitions_; }
  Log& log() { return log_; }

  runtime::Scheduler& reactor() override { return lane_.reactor(); }
  void on_notifications(std::size_t lane, std::size_t taken,
                        queue_group::Notifications notifications) override {
    groups_.on_notifications(lane, taken, std::move(notifications));
  }
  void on_event(GroupId group, queue_group::Event event) override;
  void on_catalog(std::shared_ptr<const catalog::Snapshot> catalog) override {
    if (watch_catalog_) watch_catalog_(catalog);
    log_.on_catalog(catalog);
    definitions_.on_catalog(std::move(catalog));
  }
  void on_routable() override { definitions_.on_routable(); }
  void on_incarnation_ended() override { groups_.on_incarnation_ended(); }

 private:
  PartWorker& worker_of(queue::PartId part);

  cluster::Lane& lane_;
  LaneGroups groups_;
  MovingGroups client_groups_;
  MemberDefinitions definitions_;
  DeadLetterWorker dead_letters_;
  MoveWorker moves_;
  LaneReplicas replicas_;
  ReplicaLog log_;
  CatalogWatch watch_catalog_;
  Interceptor interceptor_;
  std::map<queue::PartId, std::unique_ptr<PartWorker>> part_workers_;
};

}  // namespace warren::service
