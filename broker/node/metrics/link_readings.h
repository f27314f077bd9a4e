// Adds the federation links that this node owns to a scrape. The reactor for listings.
#pragma once

#include "broker/config/settings.h"
#include "broker/inspect/inspector.h"
#include "broker/node/metrics/age_readings.h"

namespace warren {

// The result takes the other readings, completes them, and passes them to `done`.
ReadingsDone adding_link_readings(const config::Settings& settings, inspect::Inspector& inspector,
                                  ReadingsDone done);

}  // namespace warren
