// Tally: what the run has seen so far. One for all links, on the run's one thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "broker/perf/histogram.h"

namespace warren::perf {

// The messages of one MQTT topic that are published and not yet delivered, for --in-flight.
struct TopicWindow {
  std::uint64_t in_flight = 0;
  std::vector<std::function<void()>> resume_producers;
};

struct Tally {
  std::uint64_t published = 0, confirmed = 0, nacked = 0, consumed = 0, redelivered = 0;
  Histogram delivery;   // publish to delivery
  Histogram confirm;    // publish to confirm
  std::string failure;  // why a connection ended, if one did
  std::map<std::string, TopicWindow> topics;
};

// CLOCK_MONOTONIC in nanoseconds.
std::int64_t now_ns();

}  // namespace warren::perf
