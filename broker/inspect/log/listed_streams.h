// Finds the streams that listings and metrics cover. Pure: any thread.
#pragma once

#include <vector>

#include "broker/catalog/arguments.h"
#include "broker/catalog/snapshot.h"
#include "broker/inspect/inspector.h"

namespace warren::inspect {

inline bool is_listed_stream(const catalog::QueueInfo* queue) {
  return queue != nullptr && !queue->hidden() && catalog::is_stream(queue->arguments);
}

inline std::vector<QueueId> streams_in(const catalog::Snapshot& catalog, const Scope& scope) {
  std::vector<QueueId> streams;
  const auto add = [&](const catalog::QueueInfo* queue) {
    if (is_listed_stream(queue) && (scope.vhost.empty() || scope.vhost == queue->vhost))
      streams.push_back(queue->id);
  };
  if (scope.queue.empty())
    catalog.visit_queues([&](const catalog::QueueInfo& queue) { add(&queue); });
  else
    add(catalog.queue(scope.vhost, scope.queue));
  return streams;
}

}  // namespace warren::inspect
