#include "broker/queue/admin/message_editor.h"

#include <span>
#include <utility>

namespace warren::queue {

Outcome MessageEditor::change(QueueId id, const MessageChange& change, bool is_held,
                              Effects& effects) {
  ChangedMessage changed{{id, Ordinal(), change.message}, ChangeResult::gone};
  QueueRecord* record = queues_.find(id);
  if (record == nullptr || record->sealed) {
    effects.changed_messages.push_back(changed);
    return {OutcomeCode::queue_gone, 0};
  }
  if (const auto message = record->messages.find(change.message)) {
    changed.message.ordinal = message->ordinal;
    changed.result = is_held || transactions_.locks(id, change.message)
                         ? ChangeResult::held
                         : change_queued(*record, *message, change.action, effects);
  } else {
    changed.result = change_delayed(*record, change, effects);
  }
  effects.changed_messages.push_back(changed);
  return {OutcomeCode::ok, std::to_underlying(changed.result)};
}

ChangeResult MessageEditor::change_delayed(QueueRecord& record, const MessageChange& change,
                                           Effects& effects) {
  const auto message = schedule_.take_delayed(record, {change.due, change.message});
  if (!message) return ChangeResult::gone;
  queues_.mark_changed(record.id);
  if (change.action != MessageAction::deliver_now) {
    schedule_.discard(record, message->id, Removal::deleted, effects);
    return ChangeResult::deleted;
  }
  schedule_.make_ready(record, *message, now_, effects);
  effects.grown.push_back(record.id);
  return ChangeResult::made_ready;
}

ChangeResult MessageEditor::change_queued(QueueRecord& record, const Message& message,
                                          MessageAction action, Effects& effects) {
  const auto retry = record.retries->find(message.ordinal);
  const bool is_waiting = retry != record.retries->end() && retry->second > now_;
  if (record.stream || (action != MessageAction::remove && !is_waiting))
    return ChangeResult::not_delayed;
  if (action != MessageAction::deliver_now) {
    settlements_.discard(record.id, Removal::deleted, std::span(&message.id, 1), effects);
    return ChangeResult::deleted;
  }
  erase_key(record.retries, message.ordinal);
  queues_.mark_changed(record.id);
  effects.retries_ended.push_back({record.id, message.ordinal, message.id});
  return ChangeResult::made_ready;
}

}  // namespace warren::queue
