// Adds the ages of messages, the stuck consumers and the old backlogs to the readings of a scrape.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "broker/cluster/lane/lanes.h"
#include "broker/inspect/ages/age_limits.h"
#include "broker/protocols/prometheus/readings.h"
#include "broker/protocols/prometheus/scrape.h"
#include "broker/service/reactor_context.h"

namespace warren {

struct AgeSources {
  const cluster::Lanes& lanes;
  std::vector<std::shared_ptr<service::ReactorContext>> contexts;
  runtime::Scheduler& worker;
  inspect::AgeLimits limits;
};

using ReadingsDone = std::function<void(prometheus::Readings)>;

// Returns a function that takes the other readings. Both it and `done` run on the worker.
ReadingsDone adding_age_readings(const prometheus::Scrape& scrape, AgeSources sources,
                                 ReadingsDone done);

}  // namespace warren
