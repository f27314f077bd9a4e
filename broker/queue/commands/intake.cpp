#include "broker/queue/commands/intake.h"

#include <algorithm>
#include <boost/container/small_vector.hpp>
#include <memory>
#include <span>
#include <utility>

#include "broker/queue/filling.h"
#include "broker/queue/ledger/removals.h"

namespace warren::queue {

namespace {

bool is_full(const Enqueue& command, QueueId id, const QueueRecord* record) {
  if (command.preparation && record != nullptr && record->prepared &&
      record->prepared->size() >= PreparedMessages::most)
    return true;
  return !command.full.empty() && std::ranges::find(command.full, id) != command.full.end();
}

bool dead_letters_refused(const Settings& settings) {
  return settings.overflow == Overflow::reject_publish_dlx && settings.dead_letters;
}

// A waiting consumer would get such a message, as it does one that is published with a TTL of 0.
bool has_expired_in_backup(const Enqueue& command, const QueueRecord& record) {
  return command.ttl_ms == 0 && command.delay_ms == 0 && !command.preparation && !record.stream &&
         command.restored->as != RestoredAs::dead_letter;
}

// A row keeps its offset only if nobody else has written since the copy's previous row. Otherwise a
// consumer could skip such a record, in a gap below its migrated offset.
bool can_copy(const QueueRecord& record, const RestoredState& state) {
  const std::uint64_t index = state.position.index;
  if (!record.stream || record.index || state.number < index) return false;
  if (state.as == RestoredAs::copied_to_end) return true;
  if (level_of(Ordinal(state.number)) != LevelNumber() || (record.tail && record.tail->first()))
    return false;
  const std::uint64_t end = record.messages.next(LevelNumber()).value;
  return index == 0 ? end <= state.number : end == index;
}

OrderKey order_key_in(const QueueRecord& record, const Enqueue& command) {
  if (!record.settings->orders_by_key() || command.headers == nullptr) return {};
  return command.headers->order_key(record.settings->order_key);
}

// A dead letter has no key in its command, so it is never a duplicate, but its header counts.
DuplicateKey message_key_of(const Enqueue& command) {
  if (command.duplicate || command.headers == nullptr) return command.duplicate;
  const DuplicateKey key = command.headers->key_of("x-deduplication-header");
  return key ? key : command.headers->key_of("x-message-deduplication");
}

// Call it just before the message is delayed or appended.
void note_key(QueueRecord& record, const Enqueue& command) {
  if (!record.settings->duplicates.keys_end_with_messages) return;
  const DuplicateKey key = message_key_of(command);
  if (!key) return;
  if (command.delay_ms > 0)
    record.message_keys.edit().add(command.message, key);
  else
    record.message_keys.edit().add(record.messages.next(record.level(command.priority)), key);
}

}  // namespace

// One full queue rejects the whole publish, although the other queues keep the message.
Outcome Intake::outcome_of(const Enqueued& enqueued) {
  if (enqueued.refused) return {OutcomeCode::rejected, enqueued.refusers};
  return {enqueued.queues > 0 ? OutcomeCode::ok : enqueued.if_no_queue, 0};
}

Outcome Intake::enqueue(const Enqueue& command, Effects& effects) {
  if (command.restored != nullptr && command.restored->position)
    return enqueue_at_position(command, effects);
  return enqueue_message(command, effects);
}

Outcome Intake::enqueue_at_position(const Enqueue& command, Effects& effects) {
  const auto discard = [&](Outcome outcome) {
    if (command.upload.upload) bodies_.drop_upload(command.upload, effects);
    return outcome;
  };
  QueueRecord* record = command.queues.size() == 1 ? queues_.find(command.queues.front()) : nullptr;
  if (record == nullptr || record->sealed) return discard({OutcomeCode::queue_gone, 0});
  const auto [restore, index] = command.restored->position;
  if (restore < record->restore->restore) return discard({OutcomeCode::in_use, 0});
  const std::uint64_t expected = restore == record->restore->restore ? record->restore->index : 0;
  if (command.restored->as >= RestoredAs::copied_in_place)
    return index == expected && can_copy(*record, *command.restored)
               ? enqueue_copy(*record, command, effects)
               : discard({OutcomeCode::rejected, expected});
  if (index < expected) return discard({});
  if (index > expected) return discard({OutcomeCode::rejected, expected});

  const bool has_expired = has_expired_in_backup(command, *record);
  Outcome outcome;
  if (has_expired && !record->settings->dead_letters) {
    discard({});
    record->ledger.receive(1);
    remove_taken(*record, command.message, Removal::expired);
  } else if (has_expired && !is_filling(*record->settings)) {
    const RestoredState dead{.number = std::to_underlying(DeathReason::expired),
                             .as = RestoredAs::dead_letter};
    Enqueue letter = command;
    letter.restored = &dead;
    outcome = enqueue_message(letter, effects);
  } else {
    outcome = enqueue_message(command, effects);
  }
  if (outcome.code != OutcomeCode::ok) return outcome;
  record->restore.edit() = {restore, index + 1};
  queues_.mark_changed(record->id);
  return outcome;
}

// The position of a copy is the offset at which its last row would have ended in place. It tells a
// migration where to resume, wherever the rows are.
Outcome Intake::enqueue_copy(QueueRecord& record, const Enqueue& command, Effects& effects) {
  RestoredState state = *command.restored;
  std::uint64_t position = state.number;
  if (state.as == RestoredAs::end_of_copy) {
    record.messages.at(LevelNumber()).next = Ordinal(position);
  } else {
    if (state.as == RestoredAs::copied_to_end) state.number = 0;
    state.as = RestoredAs::in_stream;
    const std::uint64_t offset = std::max(state.number, record.messages.next(LevelNumber()).value);
    Enqueue row = command;
    row.restored = &state;
    if (const Outcome outcome = enqueue_message(row, effects); outcome.code != OutcomeCode::ok)
      return outcome;
    position += record.messages.next(LevelNumber()).value - offset;
  }
  record.restore.edit() = {state.position.restore, position};
  queues_.mark_changed(record.id);
  return {};
}

Outcome Intake::enqueue_message(const Enqueue& command, Effects& effects) {
  if (!command.batch.empty()) [[unlikely]]
    return batches_.enqueue(command, effects);
  if (command.upload.upload) return enqueue_large(command, effects);
  return outcome_of(enqueue_all(command, command.size, effects));
}

Outcome Intake::enqueue_large(const Enqueue& command, Effects& effects) {
  LargeBodies::Parts parts = bodies_.take_upload(command.upload);
  std::uint64_t bytes = 0;
  for (const BodyPart& part : parts)
    bytes += part.size;
  // Parts are dropped when their session ends, so the next session may have sent only the rest.
  const bool complete = !parts.empty() && bytes == command.upload_octets;
  const Enqueued enqueued =
      complete ? enqueue_all(command, command.size + bytes, effects) : Enqueued();
  // Retention may have dropped the message already. If its entry has other references, release 0.4
  // did not abort but kept the parts, and that result must not change.
  const bool is_dropped = bodies_.live_entries().references(command.message.entry) == 0;
  bodies_.attach_parts(command.message, std::move(parts), is_dropped ? 0 : enqueued.references,
                       effects);
  if (!complete)
    for (QueueId id : command.queues)
      if (queues_.takes_messages(id)) note_refusal(*queues_.find(id), command);
  return complete ? outcome_of(enqueued) : Outcome{OutcomeCode::rejected, 0};
}

Intake::Enqueued Intake::enqueue_all(const Enqueue& command, std::uint64_t size, Effects& effects) {
  if (command.preparation.may_be_data) return decide_or_enqueue(command, size, effects);
  if (command.preparation.decides()) return decide_prepared(command, effects);
  Enqueued enqueued;
  std::uint64_t counted = 0;
  const auto refuse = [&](QueueId id) {
    enqueued.refused = true;
    if (command.names_refusers) enqueued.refusers |= refusal_bit(id);
  };
  for (QueueId id : command.queues) {
    QueueRecord* record = queues_.find(id);
    const bool open = record != nullptr && !record->sealed;
    if (open && record->index) {
      const IndexResult result =
          streams_.add_to_index(*record, command, static_cast<std::uint32_t>(size), effects);
      ++enqueued.queues;
      enqueued.references += result == IndexResult::stored ? 1 : 0;
      if (result == IndexResult::refused) refuse(id);
      continue;
    }
    if (open && is_duplicate(*record, command)) {
      note_sequence(*record, command, true);
      queues_.note(id, Incident::duplicate);
      ++enqueued.queues;
      continue;
    }
    const bool full = is_full(command, id, record);
    if (full) refuse(id);
    if (!open) continue;
    const auto bytes = static_cast<std::uint32_t>(size);
    if (full) {
      note_refusal(*record, command);
      // A prepared message must stay invisible until it is committed, even as a dead letter.
      if (!dead_letters_refused(*record->settings) || command.preparation) continue;
      settlements_.dead_letter(*record, command.message, bytes, DeathReason::maxlen, effects);
      ++enqueued.references;
      continue;
    }
    if (record->stream) {  // Its retention may release the reference at once.
      bodies_.add_message(command.message, 1);
      ++counted;
    }
    record->ledger.receive(1);
    accept(*record, command, bytes, effects);
    ++enqueued.queues;
    ++enqueued.references;
  }
  bodies_.add_message(command.message, enqueued.references - counted);
  return enqueued;
}

// Checked before max-length, so that a full queue does not reject a message that it already has.
bool Intake::is_duplicate(QueueRecord& record, const Enqueue& command) {
  if (command.sequence && record.publishers) {
    queues_.mark_changed(record.id);
    if (record.publishers->has_had(command.sequence, command.stamp)) return true;
  }
  if (command.preparation)  // its deduplication key counts only once it is committed
    return record.prepared && record.prepared->waits(command.preparation.id);
  const DuplicateWindow::Bounds& bounds = record.settings->duplicates;
  // Dead letters are never duplicates, so a backup can have several messages with one key.
  if (bounds.keys_end_with_messages && command.duplicate)
    return command.restored == nullptr && record.message_keys->contains(command.duplicate);
  if (bounds.keys == 0 || !command.duplicate) return false;
  queues_.mark_changed(record.id);
  return record.duplicates.edit().knows(command.duplicate, command.stamp, bounds);
}

// A refused sequence number may be published again, even after higher ones were accepted.
void Intake::note_sequence(QueueRecord& record, const Enqueue& command, bool accepted) {
  if (!command.sequence) return;
  queues_.mark_changed(record.id);
  if (!record.publishers) record.publishers = std::make_unique<PublisherBook>();
  if (accepted)
    record.publishers->take(command.sequence, command.stamp);
  else
    record.publishers->refuse(command.sequence, command.stamp);
}

void Intake::note_refusal(QueueRecord& record, const Enqueue& command) {
  note_sequence(record, command, false);
  queues_.note(record.id, Incident::refused);
}

void Intake::accept(QueueRecord& record, const Enqueue& command, std::uint32_t size,
                    Effects& effects) {
  queues_.mark_changed(record.id);
  note_sequence(record, command, true);
  if (record.keys && command.headers != nullptr)
    record.keys->expect(command.message,
                        command.headers->key_of(record.settings->stream->compaction_key));
  if (command.preparation || command.delay_ms > 0)
    if (const OrderKey key = order_key_in(record, command))
      record.aside_keys.edit()[command.message] = key;
  if (command.preparation) return schedule_.prepare(record, command, size);
  const DuplicateWindow::Bounds& bounds = record.settings->duplicates;
  if (bounds.keys > 0 && command.duplicate)
    record.duplicates.edit().add(command.duplicate, command.stamp, bounds);
  const LevelNumber level = record.level(command.priority);
  if (command.restored == nullptr || command.restored->as != RestoredAs::dead_letter)
    note_key(record, command);
  if (command.delay_ms > 0)
    return schedule_.delay(record, {command.stamp.next(command.delay_ms), command.message, size,
                                    command.properties, level, command.ttl_ms});
  const Message message{{}, command.message, size, command.properties, {}};
  if (command.restored != nullptr)
    accept_restored(record, command, message, effects);
  else if (record.stream)
    streams_.append(record, message, command.stamp, effects);
  else
    record.append(level, message, command.ttl_ms, command.stamp, std::nullopt,
                  order_key_in(record, command));
  effects.grown.push_back(record.id);
}

// The queue need not have the settings that it had in the backup. State that it cannot hold is
// ignored.
void Intake::accept_restored(QueueRecord& record, const Enqueue& command, const Message& message,
                             Effects& effects) {
  const RestoredState& state = *command.restored;
  if (record.stream)
    return streams_.append_restored(record, message, state, command.stamp, effects);
  if (state.as == RestoredAs::dead_letter && record.settings->dead_letters &&
      state.number < std::to_underlying(DeathReason::undecided)) {
    const auto death = static_cast<DeathReason>(state.number);
    remove_taken(record, message.id, removal_for(record, death));
    return settlements_.dead_letter(record, message.id, message.size, death, effects);
  }
  const LevelNumber level = record.level(command.priority);
  const Ordinal ordinal = record.messages.next(level);
  record.append(level, message, command.ttl_ms, command.stamp, state.arrival(command.stamp),
                order_key_in(record, command));
  if (state.as == RestoredAs::redelivered) {
    Mark& seen = record.messages.at(level).mark;
    seen = {std::max(seen.committed, ordinal.next()), ordinal.next()};
  }
  const std::uint32_t returns =
      std::max(state.failures, record.settings->counts_returns ? state.returns : 0u);
  if (returns > 0) record.returns.edit()[ordinal] = {returns, state.failures};
  if (state.as == RestoredAs::in_stream || state.duration_ms == 0) return;
  record.retries.edit()[ordinal] = command.stamp.next(state.duration_ms);
  effects.retrying.push_back({record.id, ordinal, message.id});
}

// A commit or rollback is not stored as a message, so it adds no references.
Intake::Enqueued Intake::decide_prepared(const Enqueue& command, Effects& effects) {
  const DuplicateKey& id = command.preparation.id;
  const bool commits = command.preparation.step == PrepareStep::commit;
  Enqueued enqueued;
  enqueued.if_no_queue = commits ? OutcomeCode::not_prepared : OutcomeCode::ok;
  for (QueueId queue : command.queues) {
    QueueRecord* record = queues_.find(queue);
    if (record == nullptr || record->sealed || !record->prepared) continue;
    queues_.mark_changed(queue);
    const auto message = schedule_.take_prepared(*record, id);
    if (!message) {
      // A committed message may have been delivered, so it cannot be rolled back.
      const bool committed = record->prepared->was_committed(id, command.stamp);
      enqueued.queues += committed && commits ? 1 : 0;
      enqueued.refused |= committed && !commits;
    } else if (commits) {
      record->prepared->note_committed(id, command.stamp);
      commit_prepared(*record, *message, command.stamp, effects);
      ++enqueued.queues;
    } else {
      if (command.preparation.is_kept) record->prepared->note_rolled_back(id, command.stamp);
      schedule_.discard(*record, message->id, Removal::rolled_back, effects);
    }
  }
  return enqueued;
}

// The header may be the application's own, so only a queue that knows the id takes it as a
// decision.
Intake::Enqueued Intake::decide_or_enqueue(const Enqueue& command, std::uint64_t size,
                                           Effects& effects) {
  boost::container::small_vector<QueueId, 4> deciding;
  boost::container::small_vector<QueueId, 4> storing;
  for (const QueueId id : command.queues) {
    QueueRecord* record = queues_.find(id);
    const bool has_prepared = record != nullptr && record->prepared;
    if (has_prepared) queues_.mark_changed(id);  // the lookup forgets old decisions
    const bool knows =
        has_prepared && record->prepared->knows(command.preparation.id, command.stamp);
    (knows ? deciding : storing).push_back(id);
  }
  Enqueue decision = command;
  decision.queues = std::span(deciding.data(), deciding.size());
  const Enqueued decided = decide_prepared(decision, effects);
  if (storing.empty()) return decided;

  Enqueue data = command;
  data.queues = std::span(storing.data(), storing.size());
  data.preparation = {};
  Enqueued stored = enqueue_all(data, size, effects);
  stored.queues += decided.queues;
  stored.refused |= decided.refused;
  if (decided.refused) stored.refusers = 0;
  return stored;
}

// Enqueues the message as if it were published now. It keeps the reference that it has.
void Intake::commit_prepared(QueueRecord& record, const PreparedMessage& message, Stamp now,
                             Effects& effects) {
  Enqueue command;
  command.message = message.id;
  command.priority = message.priority;
  command.stamp = now;
  command.ttl_ms = message.ttl_ms;
  command.properties = message.properties;
  command.delay_ms = message.delay_ms;
  command.duplicate = message.duplicate;
  if (is_duplicate(record, command))
    schedule_.discard(record, message.id, Removal::duplicate, effects);
  else
    accept(record, command, message.size, effects);
}

}  // namespace warren::queue
