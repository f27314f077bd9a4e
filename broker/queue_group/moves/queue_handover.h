// The values with which a node passes its consumers of a moving queue from one session to another.
// Plain values: any thread, moved between them.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "broker/queue/delivery.h"
#include "broker/queue_group/moves/move_queries.h"

namespace warren::queue_group {

// How the node's clients use the queue once its deliveries have stopped.
struct ParkedQueue {
  std::vector<queue::Consumer> consumers;
  std::set<std::uint64_t> keys;        // that consume or hold messages
  std::vector<MessagePlace> messages;  // that they hold, in the source group
};

struct MovedHolding {
  queue::Held known;  // as its channel names it
  MessageId message;  // in the session's group
  std::uint64_t channel = 0;
  ConsumerNumber consumer;
};

struct QueueHandover {
  SessionId session;
  QueueId queue;
  std::vector<queue::Consumer> consumers;
  std::vector<MovedHolding> holdings;
};

}  // namespace warren::queue_group
