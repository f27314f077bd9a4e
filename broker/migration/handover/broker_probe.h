// Asks a broker one question over AMQP 0-9-1, on a connection of its own. It changes nothing there.
// Calls block.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "broker/migration/types.h"

namespace warren::migration {

struct ProbedQueue {
  std::uint64_t ready_messages = 0, consumers = 0;
};

// Declares the queue passively. With an empty name, it only logs in. REQUIRES: `uri` has a host.
Outcome<ProbedQueue> probe_broker(const Uri& uri, const std::string& queue,
                                  std::chrono::seconds timeout);

}  // namespace warren::migration
