#include "broker/queue_group/session/rejecting_queues.h"

#include <utility>

#include "broker/catalog/policy/queue_settings.h"
#include "broker/queue/settings.h"

namespace warren::queue_group {

bool rejects_when_full(const catalog::Snapshot& catalog, QueueId queue) {
  const catalog::QueueInfo* info = catalog.queue(queue);
  if (info == nullptr) return false;
  const queue::Settings settings = catalog::queue_settings(*info, *catalog.policies());
  return settings.limits_length() && settings.overflow != queue::Overflow::drop_head;
}

void RejectingQueues::set_catalog(std::shared_ptr<const catalog::Snapshot> catalog) {
  catalog_ = std::move(catalog);
  known_.clear();
}

bool RejectingQueues::contains(QueueId queue) {
  const auto [known, is_new] = known_.try_emplace(queue);
  if (is_new) known->second = catalog_ && rejects_when_full(*catalog_, queue);
  return known->second;
}

}  // namespace warren::queue_group
