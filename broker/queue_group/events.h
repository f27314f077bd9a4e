// Events by which the leader of a queue group asks its own node to act. Plain values.
#pragma once

#include <any>
#include <functional>
#include <variant>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/client_command.h"
#include "broker/queue_group/dead_letter_job.h"

namespace warren::queue_group {

// The queue's definition must be deleted from the catalog. May be reported more than once.
struct QueueSealed {
  QueueId queue;
};
// An auto-delete queue lost its last consumer, or x-expires has elapsed. The queue must be deleted
// if it is still unused.
struct QueueUnused {
  QueueId queue;
};
// Dead letters to route and publish. The results are passed to QueueLeader::on_letters later.
struct LettersDue {
  std::vector<DeadLetterJob> letters;
};
// The group applied this prepare or decide some time ago. Repeated until it is finished.
struct TransactionOverdue {
  queue::TransactionStep step;
};
// What a PartLeader reports to its part's worker, in a type that the part defines.
struct PartWorkDue {
  queue::PartId part{};
  std::any work;
};

using Event = std::variant<QueueSealed, QueueUnused, LettersDue, TransactionOverdue, PartWorkDue>;
using Tell = std::function<void(GroupId, Event)>;

}  // namespace warren::queue_group
