// Facts that only a leader knows. Its dispatcher finds them, its next entry carries them, and every
// replica applies them. Plain values.
#pragma once

#include <string>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/client_command.h"
#include "broker/queue/delivery.h"
#include "broker/queue/machine.h"

namespace warren::queue {

// Messages of that level below the mark may be handed out: a later leader flags them.
struct MarkFact {
  QueueId queue;
  LevelNumber level;
  Ordinal below;
  bool operator==(const MarkFact&) const = default;
};

// The session may hold messages of the queue: a later leader waits for it.
struct TouchFact {
  SessionId session;
  QueueId queue;
  bool operator==(const TouchFact&) const = default;
};

// Ready messages that are to go: they have expired, or are too many. Nobody is handed them any
// more.
struct ExpelFact {
  QueueId queue;
  DeathReason reason = DeathReason::expired;
  std::vector<MessageId> messages;
  bool operator==(const ExpelFact&) const = default;
};

// Held by sessions that are lost: ready again once the log has counted that they were handed out.
struct ReturnFact {
  QueueId queue;
  std::vector<MessageId> messages;
  bool operator==(const ReturnFact&) const = default;
};

// The session was away for longer than its grace: what it holds of the queue by checkouts up to
// `through` goes back once this is committed, so that no later leader takes it for its own.
struct LapseFact {
  SessionId session;
  QueueId queue;
  CheckoutId through;
  bool operator==(const LapseFact&) const = default;
};

// The consumers of a stream that have this tag are done with everything below `next`.
struct ReadFact {
  QueueId queue;
  std::string tag;
  Ordinal next;
  bool reset = false;  // the next one begins there, though they were done with more
  bool operator==(const ReadFact&) const = default;
};

// QueueRecord::unused_since.
struct UseFact {
  QueueId queue;
  Stamp unused_since;
  bool operator==(const UseFact&) const = default;
};

}  // namespace warren::queue
