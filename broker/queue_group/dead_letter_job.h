// A dead letter on its way out of its group, and what became of it. Pure values: any thread.
// docs/internals/decisions/0008-dead-letters.md.
#pragma once

#include <cstdint>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/content.h"
#include "broker/queue/state/dead_letters.h"

namespace warren::queue_group {

struct DeadLetterJob {
  QueueId queue;
  queue::DeadLetterNumber number;
  queue::DeadLettering route;  // of one that died, as are its body and parts
  queue::DeathReason reason = queue::DeathReason::rejected;
  Stamp died;
  queue::Content content;              // as it was published, or was a dead letter before
  std::vector<queue::BodyPart> parts;  // of its body, before the content's own octets
  std::vector<QueueId> reached;        // by an earlier try: they have it
};

// What has stopped a dead letter that is lost or not done. A question about a prepared message has
// none.
enum class DeadLetterObstacle : std::uint8_t { none, unroutable, cycle, refused };

struct DeadLetterAnswer {
  QueueId queue;
  queue::DeadLetterNumber number;
  bool done = false;             // else: give it again, a little later
  std::vector<QueueId> reached;  // so far
  bool is_lost = false;          // if it is done: no queue has stored it
  DeadLetterObstacle obstacle = DeadLetterObstacle::none;
};

}  // namespace warren::queue_group
