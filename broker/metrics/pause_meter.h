// PauseMeter: how long a node has held its commits for the archive. One per node. Any thread: it
// takes a lock once per hold.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <mutex>

#include "broker/metrics/histogram.h"

namespace warren::metrics {

struct Pauses {
  Histogram times_ns{duration_bounds_ns};
  std::uint64_t longest_ns = 0;
};

class PauseMeter {
 public:
  void on_pause(std::chrono::nanoseconds took) {
    const auto ns = static_cast<std::uint64_t>(took.count());
    const std::lock_guard lock(mutex_);
    pauses_.times_ns.add(ns);
    pauses_.longest_ns = std::max(pauses_.longest_ns, ns);
  }
  Pauses pauses() const {
    const std::lock_guard lock(mutex_);
    return pauses_;
  }

 private:
  mutable std::mutex mutex_;
  Pauses pauses_;
};

}  // namespace warren::metrics
