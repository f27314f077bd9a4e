// Finds the messages that a channel's client has not settled, and decides whether a consumer is
// stuck. A settle counts only once its transaction is committed. Runs on the channel's reactor.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "broker/service/stats/consumer_counts.h"

namespace warren::service {

class Channel;

struct HeldMessages {
  std::uint64_t count = 0;
  BootTime oldest_delivery = never;
};

// By queue and consumer. Messages from basic.get have no consumer.
using HeldByConsumer = std::map<std::pair<QueueId, ConsumerNumber>, HeldMessages>;

// Visits every unsettled message.
HeldByConsumer held_messages(const Channel& channel);
// Takes constant time. If it returns false, no message was delivered before `time`.
bool may_hold_since(const Channel& channel, BootTime time);

struct ClockReading {
  BootTime boot{0};
  metrics::Period period;
};

// True if the consumer has held a message for `limit`, and is not just working through a large
// prefetch: it has settled nothing in that time, or only messages that came much later.
bool is_stuck(const HeldMessages& held, const ConsumerCounts& counts, Milliseconds limit,
              ClockReading now);

}  // namespace warren::service
