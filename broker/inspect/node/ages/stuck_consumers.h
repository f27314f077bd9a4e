// Finds the stuck consumers among this node's clients. Any thread; `done` runs on a reactor.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <vector>

#include "broker/inspect/ages/age_limits.h"
#include "broker/inspect/ages/age_rows.h"
#include "broker/service/reactor_context.h"

namespace warren::inspect {

struct StuckRequest {
  std::vector<QueueId> queues;  // empty: all
  std::size_t described = 0;    // at least this many of the first rows get their texts
  AgeLimits limits;
};

// `done` gets what worst_of_each_queue() returns.
void find_stuck_consumers(std::vector<std::shared_ptr<service::ReactorContext>> contexts,
                          StuckRequest request,
                          std::function<void(std::vector<StuckConsumer>)> done);

// Joins the rows of each queue, and sorts the result by `held_ms`, the longest first.
std::vector<StuckConsumer> worst_of_each_queue(std::vector<StuckConsumer> rows);

}  // namespace warren::inspect
