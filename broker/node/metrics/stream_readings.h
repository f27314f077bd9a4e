// Adds the lag of streams' consumers to the readings of a scrape. A consumer and its stream's
// leader may be on different nodes, so this asks the other nodes if the cluster has streams. Those
// that do not answer within a second are left out.
#pragma once

#include "broker/inspect/inspector.h"
#include "broker/node/metrics/age_readings.h"
#include "broker/protocols/prometheus/scrape.h"

namespace warren {

// Returns a function that takes the other readings. Both it and `done` run on the inspector's
// worker.
ReadingsDone adding_stream_readings(const prometheus::Scrape& scrape, inspect::Inspector& inspector,
                                    ReadingsDone done);

}  // namespace warren
