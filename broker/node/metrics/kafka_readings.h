// Adds Kafka's topics, consumer groups and transactions to the readings of a scrape.
// Runs on the reactor for listings.
#pragma once

#include <memory>

#include "broker/config/settings.h"
#include "broker/inspect/inspector.h"
#include "broker/node/metrics/stream_readings.h"
#include "broker/runtime/scheduler.h"
#include "broker/service/reactor_context.h"

namespace warren {

// The references outlive the scrape.
struct KafkaSources {
  const config::Settings& settings;
  std::shared_ptr<service::ReactorContext> service;
  inspect::Inspector& inspector;
  runtime::Scheduler& worker;  // the inspector's
};

// The result needs Readings::groups. It waits at most three seconds for other nodes.
ReadingsDone adding_kafka_readings(const prometheus::Scrape& scrape, const KafkaSources& sources,
                                   ReadingsDone done);

}  // namespace warren
