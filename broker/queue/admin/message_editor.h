// MessageEditor: deletes the messages that an operator has chosen, or ends their delay. It has no
// state of its own. Owned by a Machine; pure.
#pragma once

#include "broker/base/ids.h"
#include "broker/queue/admin/message_change.h"
#include "broker/queue/client_command.h"
#include "broker/queue/commands/settlements.h"
#include "broker/queue/effects.h"
#include "broker/queue/state/delay_schedule.h"
#include "broker/queue/state/queue_table.h"
#include "broker/queue/transactions/transaction_table.h"

namespace warren::queue {

class MessageEditor {
 public:
  // `now` is the time of the entry that is being applied.
  MessageEditor(const Stamp& now, QueueTable& queues, DelaySchedule& schedule,
                Settlements& settlements, const TransactionTable& transactions)
      : now_(now),
        queues_(queues),
        schedule_(schedule),
        settlements_(settlements),
        transactions_(transactions) {}

  // See ChangeMessage. `is_held` is the leader's verdict.
  Outcome change(QueueId id, const MessageChange& change, bool is_held, Effects& effects);

 private:
  ChangeResult change_delayed(QueueRecord& record, const MessageChange& change, Effects& effects);
  ChangeResult change_queued(QueueRecord& record, const Message& message, MessageAction action,
                             Effects& effects);

  const Stamp& now_;
  QueueTable& queues_;
  DelaySchedule& schedule_;
  Settlements& settlements_;
  const TransactionTable& transactions_;
};

}  // namespace warren::queue
