// ConsumerCounts: what one consumer has done lately, for listings and the diagnosis. Counting reads
// no clock and allocates nothing. A pure value, owned by its Consumer.
#pragma once

#include <cstdint>

#include "broker/base/clock.h"
#include "broker/metrics/meter.h"

namespace warren::service {

// Counts events in the current period and in the one before it.
class RecentCount {
 public:
  void add(metrics::Period now) {
    if (now != period_) {
      previous_ = now == period_.next() ? current_ : 0;
      current_ = 0;
      period_ = now;
    }
    ++current_;
  }
  // The events in the last complete period.
  std::uint32_t before(metrics::Period now) const {
    return now == period_ ? previous_ : now == period_.next() ? current_ : 0;
  }

 private:
  metrics::Period period_;
  std::uint32_t current_ = 0, previous_ = 0;
};

struct ConsumerCounts {
  RecentCount deliveries, acks;
  // Of the message that it settled last.
  metrics::Period last_settled_in;
  BootTime last_settled_was_delivered{0};
};

}  // namespace warren::service
