#include "broker/service/backend/reactor_event_sink.h"

#include <utility>

#include "broker/base/check.h"

namespace warren::service {

ReactorEventSink::ReactorEventSink(std::size_t index, LaneGroups::Shared& node,
                                   MemberDefinitions::Define define, Milliseconds time_limit,
                                   const Settings& settings)
    : lane_(node.lanes.at(index)),
      groups_(index, node),
      client_groups_(groups_, lane_.reactor(), node.publish_timeout),
      definitions_(lane_.reactor(), node.node_status, client_groups_, std::move(define),
                   time_limit),
      dead_letters_(client_groups_, definitions_,
                    [this](GroupId source, const auto& answers) {
                      if (auto* leader = lane_.wake().queues().leader(source))
                        leader->on_letters(answers, reactor().now());
                    }),
      moves_(lane_, groups_, definitions_, node.wire),
      replicas_(node.lanes, node.wire, node.node_status),
      log_(lane_.reactor(), replicas_, time_limit),
      interceptor_(settings.interceptors, settings.head_bytes) {}

void ReactorEventSink::add_worker(const PartDefinition& part) {
  if (part.make_worker == nullptr) return;
  part_workers_[part.type.id] =
      part.make_worker({reactor(), client_groups_, definitions_, interceptor_, log_});
}

PartWorker& ReactorEventSink::worker_of(queue::PartId part) {
  const auto found = part_workers_.find(part);
  CHECK(found != part_workers_.end(), "replicated part {} reports work, but has no worker",
        std::to_underlying(part));
  return *found->second;
}

void ReactorEventSink::on_event(GroupId group, queue_group::Event event) {
  if (auto* due = std::get_if<queue_group::LettersDue>(&event))
    dead_letters_.take(group, std::move(due->letters));
  else if (const auto* sealed = std::get_if<queue_group::QueueSealed>(&event))
    definitions_.on_sealed(sealed->queue);
  else if (const auto* overdue = std::get_if<queue_group::TransactionOverdue>(&event))
    groups_.commits().recover(group, overdue->step);
  else if (auto* work = std::get_if<queue_group::MoveWork>(&event))
    moves_.take(group, std::move(*work));
  else if (auto* of_part = std::get_if<queue_group::PartWorkDue>(&event))
    worker_of(of_part->part).take(group, std::move(of_part->work));
  else if (const auto* unused = std::get_if<queue_group::QueueUnused>(&event))
    definitions_.on_unused(unused->queue, unused->if_expired);
}

}  // namespace warren::service
