// Facts that only the leader knows. Its dispatcher produces them, its next entry carries them, and
// every replica applies them. Plain values.
#pragma once

#include <string>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/client_command.h"
#include "broker/queue/delivery.h"
#include "broker/queue/state/machine.h"
#include "broker/queue/stream/stream_reading.h"

namespace warren::queue {

// Messages of that level below the dispatch mark may be delivered, so a later leader flags them as
// redelivered.
struct MarkFact {
  QueueId queue;
  LevelNumber level;
  Ordinal below;
  MarkChange change = MarkChange::raise;
  bool operator==(const MarkFact&) const = default;
};

// The session may hold messages of the queue, so a later leader waits for it to attach.
struct TouchFact {
  SessionId session;
  QueueId queue;
  bool operator==(const TouchFact&) const = default;
};

// Ready messages to drop because they have expired or exceed max-length. The leader has stopped
// delivering them.
struct DropFact {
  QueueId queue;
  DeathReason reason = DeathReason::expired;
  std::vector<MessageId> messages;
  bool operator==(const DropFact&) const = default;
};

// Messages that lost sessions held. They become ready again once the log has counted their
// delivery.
struct ReturnFact {
  QueueId queue;
  std::vector<MessageId> messages;
  bool operator==(const ReturnFact&) const = default;
};

// The session was detached for longer than the grace period. Its checkouts of the queue up to
// `through` are requeued once this is committed, so that no later leader accepts its claims to
// them.
struct LapseFact {
  SessionId session;
  QueueId queue;
  CheckoutId through;
  bool operator==(const LapseFact&) const = default;
};

// The consumers of a stream queue that have this tag have finished with everything below `next`.
struct ReadFact {
  QueueId queue;
  std::string tag;
  Ordinal next;
  bool reset = false;    // the next consumer starts at `next`, even if that moves the offset back
  Seniority reset_at{};  // feature level 5: older consumers no longer move the offset
  OffsetKind kind = OffsetKind::below_level_6;
  bool operator==(const ReadFact&) const = default;
};

// Updates QueueRecord::unused_since.
struct UseFact {
  QueueId queue;
  Stamp unused_since;
  bool operator==(const UseFact&) const = default;
};

}  // namespace warren::queue
