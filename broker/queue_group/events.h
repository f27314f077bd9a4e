// Events by which the leader of a queue group asks its own node to act. Plain values.
#pragma once

#include <any>
#include <cstdint>
#include <functional>
#include <optional>
#include <variant>
#include <vector>

#include "broker/base/ids.h"
#include "broker/catalog/moves/queue_move.h"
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
  bool if_expired = false;  // see queue::Seal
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

// Commands for a group, which form one batch, or a command for the catalog. The result of the last
// one is passed to LeaderMoves::on_result later.
struct MoveWork {
  struct Id {
    Term term;
    QueueId queue;
    std::uint64_t number = 0;
  };
  Id id;
  GroupId group;
  std::vector<queue::ClientCommand> commands;
  std::optional<catalog::SwitchQueue> change;
};
using Event =
    std::variant<QueueSealed, QueueUnused, LettersDue, TransactionOverdue, PartWorkDue, MoveWork>;
using Tell = std::function<void(GroupId, Event)>;

}  // namespace warren::queue_group
