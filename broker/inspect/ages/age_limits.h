// AgeLimits: decides which consumers count as stuck and which backlogs as old. Immutable: any
// thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/base/pattern.h"
#include "broker/catalog/snapshot.h"

namespace warren::inspect {

struct AgeLimits {
  Milliseconds stuck_consumer{0}, old_backlog{0};  // 0: never
  Milliseconds default_consumer_timeout{0};
  std::optional<Pattern> ignored_queues;
  // The queues whose names begin with one of these keep messages for a client that is offline.
  std::vector<std::string> subscription_prefixes;

  // A consumer whose own timeout is above the default is expected to take long, so it gets half of
  // that timeout.
  Milliseconds stuck_after(Milliseconds consumer_timeout) const;
  // False for queues whose messages are expected to wait: streams, paused and ignored queues.
  bool watches(const catalog::QueueInfo& queue) const;
  // The same, and false for the queue of a subscriber that is offline.
  bool watches_backlog(const catalog::QueueInfo& queue, std::uint64_t consumers) const;
  bool is_old_backlog(Milliseconds waited) const {
    return old_backlog > Milliseconds(0) && waited >= old_backlog;
  }
};

}  // namespace warren::inspect
