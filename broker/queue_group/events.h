// What the leader of a queue group wants of its own node, beside answering sessions. Plain values.
#pragma once

#include <functional>
#include <variant>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue_group/dead_letter_job.h"

namespace warren::queue_group {

// Its definition is to be deleted. May repeat.
struct QueueSealed {
  QueueId queue;
};
// An auto-delete queue lost its last consumer, or x-expires is over: it goes if it is unused still.
struct QueueUnused {
  QueueId queue;
};
// To be routed and published. QueueLeader::on_letters takes the answers, later.
struct LettersDue {
  std::vector<DeadLetterJob> letters;
};

using Event = std::variant<QueueSealed, QueueUnused, LettersDue>;
using Tell = std::function<void(GroupId, Event)>;

}  // namespace warren::queue_group
