#include "broker/queue/state/machine.h"

#include <algorithm>
#include <limits>
#include <utility>
#include <vector>

#include "broker/base/check.h"
#include "broker/queue/backup/deduplication_state.h"
#include "broker/queue/filling.h"
#include "broker/queue/state/snapshot_codec.h"

namespace warren::queue {

namespace {

constexpr std::uint64_t unlimited = std::numeric_limits<std::uint64_t>::max();

// Features §1.C: a reject with requeue and a lost channel count; a nack and a recover do not.
bool counts_as_failure(SettleKind kind) {
  return kind == SettleKind::requeue_reject || kind == SettleKind::requeue_lost;
}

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

bool removes(SettleKind kind) {
  return kind == SettleKind::ack || kind == SettleKind::reject;
}

std::size_t record_memory_bytes(const QueueRecord& record) {
  return sizeof(QueueRecord) + record.messages.memory_octets() +
         (record.returns->size() + record.retries->size()) * 48 + record.delayed.memory_octets() +
         record.duplicates->memory_octets() + (record.stream ? record.stream->memory_octets() : 0) +
         (record.index ? record.index->memory_bytes() : 0) +
         (record.keys ? record.keys->memory_octets() : 0) +
         (record.tail ? record.tail->messages().memory_octets() : 0) +
         (record.publishers ? record.publishers->memory_octets() : 0) +
         (record.prepared ? record.prepared->memory_octets() : 0);
}

}  // namespace

void Machine::on_new_term(Term term, EntryIndex) {
  CHECK(term >= state_->term, "term {} after {}", term, state_->term);
  // What a leader has marked since its first no-op was not delivered by an earlier leader.
  if (term == state_->term) return;
  state_->term = term;
  for (QueueId id : state_->marked) {
    state_->queues.find(id)->messages.for_each_level([](LevelNumber, Level& level) {
      level.mark.committed = std::min(level.mark.committed, level.next);
      level.mark.redelivered_below = level.mark.committed;
    });
    state_->queues.mark_changed(id);
  }
  state_->marked.clear();
}

void Machine::create(QueueId id, const Settings& settings, Effects& effects) {
  if (!state_->queues.may_add(id)) return;
  auto record = std::make_unique<QueueRecord>();
  record->id = id;
  record->settings = std::make_shared<const Settings>(settings);
  record->make_books();
  state_->streams.attach_index(state_->queues.add(std::move(record)));
  state_->queues.mark_changed(id);
  effects.created.push_back(id);
}

void Machine::configure(QueueId id, const Settings& settings, Effects& effects) {
  QueueRecord* record = state_->queues.find(id);
  if (record == nullptr) return;
  effects.configured.push_back(id);
  record->settings = std::make_shared<const Settings>(record->settings->changed_to(settings));
  state_->queues.share_settings(*record);
  if (!record->settings->expires_ms) record->unused_since = Stamp();
  if (record->settings->dead_letters)
    state_->dead_letters.reroute(id, *record->settings->dead_letters);
  else
    state_->dead_letters.release_source(id);
  state_->streams.update_timer(*record);
  state_->queues.mark_changed(id);
}

void Machine::consume(QueueId id, Effects& effects) {
  QueueRecord* record = state_->queues.find(id);
  if (record == nullptr) return;
  record->consumed = true;
  state_->queues.mark_changed(id);
  effects.consumed.push_back(id);
}

void Machine::note_use(QueueId id, Stamp unused_since) {
  QueueRecord* record = state_->queues.find(id);
  if (record == nullptr) return;
  record->unused_since = unused_since;
  state_->queues.mark_changed(id);
}

Outcome Machine::purge(QueueId id, std::span<const MessageId> held, Effects& effects) {
  effects.purged.push_back(id);
  QueueRecord* record = state_->queues.find(id);
  if (record == nullptr || record->sealed) return {OutcomeCode::queue_gone, 0};
  if (record->stream) return {};
  // A restore that is resumed after a purge must write the purged messages again.
  if (record->restore->index > 0) {
    record->restore.edit().index = 0;
    state_->queues.mark_changed(id);
  }
  std::vector<MessageId> spared(held.begin(), held.end());
  std::sort(spared.begin(), spared.end());
  std::uint64_t removed = 0;
  record->messages.retain([&](const Message& message) {
    if (std::binary_search(spared.begin(), spared.end(), message.id)) return true;
    ++removed;
    erase_key(record->returns, message.ordinal);
    erase_key(record->retries, message.ordinal);
    release(id, message.id, effects);
    return false;
  });
  removed += record->aside();
  state_->schedule.drop_all(*record, effects);
  if (removed > 0) state_->queues.mark_changed(id);
  // At-least-once dead letters count as messages of the queue, so they are purged too.
  if (record->settings->dead_letters && record->settings->dead_letters->retained)
    for (DeadLetterNumber number{1}; const DeadLetter* letter = dead_letters().next(id, number);) {
      number = letter->number;
      finish_dead_letter(id, number, effects);
    }
  return {OutcomeCode::ok, removed};
}

Outcome Machine::seal(QueueId id, bool if_empty, SealVerdict verdict, Effects& effects) {
  QueueRecord* record = state_->queues.find(id);
  Outcome outcome{OutcomeCode::queue_gone, 0};
  if (record != nullptr && !record->sealed) {
    std::uint64_t all = record->messages.size() + record->aside();
    outcome.value = all - std::min(all, verdict.held);
    outcome.code = if_empty && outcome.value != 0 ? OutcomeCode::not_empty
                   : verdict.in_use               ? OutcomeCode::in_use
                                                  : OutcomeCode::ok;
  }
  if (outcome.code != OutcomeCode::ok) {
    effects.seal_refused.push_back(id);
    return outcome;
  }
  if (record->stream) outcome.value = 0;  // as RabbitMQ answers: a stream has no backlog
  record->sealed = true;
  state_->queues.mark_changed(id);
  effects.sealed.push_back(id);
  return outcome;
}

void Machine::remove(QueueId id, CatalogIndex deleted, Effects& effects) {
  state_->queues.note_removed(id, deleted);
  QueueRecord* record = state_->queues.find(id);
  if (record == nullptr) return;
  record->messages.for_each([&](const Message& message) {
    release(id, message.id, effects);
    return true;
  });
  state_->streams.remove(*record, effects);
  state_->schedule.drop_all(*record, effects);
  state_->holdings.clear_queue(*record, effects);
  state_->dead_letters.release_source(id);
  state_->marked.erase(id);
  state_->queues.erase(id);
  state_->queues.mark_changed(id);
  effects.removed.push_back(id);
}

// One full queue rejects the whole publish: a confirm cannot say which queues accepted it.
Outcome Machine::outcome_of(const Enqueued& enqueued) {
  if (enqueued.refused) return {OutcomeCode::rejected, 0};
  return {enqueued.queues > 0 ? OutcomeCode::ok : enqueued.if_no_queue, 0};
}

Outcome Machine::enqueue(const Enqueue& command, Effects& effects) {
  if (command.restored != nullptr && command.restored->position)
    return enqueue_at_position(command, effects);
  return enqueue_message(command, effects);
}

Outcome Machine::enqueue_at_position(const Enqueue& command, Effects& effects) {
  const auto discard = [&](Outcome outcome) {
    if (command.upload.upload) state_->bodies.drop_upload(command.upload, effects);
    return outcome;
  };
  QueueRecord* record =
      command.queues.size() == 1 ? state_->queues.find(command.queues.front()) : nullptr;
  if (record == nullptr || record->sealed) return discard({OutcomeCode::queue_gone, 0});
  const auto [restore, index] = command.restored->position;
  if (restore < record->restore->restore) return discard({OutcomeCode::in_use, 0});
  const std::uint64_t expected = restore == record->restore->restore ? record->restore->index : 0;
  if (index < expected) return discard({});
  if (index > expected) return discard({OutcomeCode::rejected, expected});

  const bool has_expired = has_expired_in_backup(command, *record);
  Outcome outcome;
  if (has_expired && !record->settings->dead_letters) {
    discard({});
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
  state_->queues.mark_changed(record->id);
  return outcome;
}

Outcome Machine::enqueue_message(const Enqueue& command, Effects& effects) {
  if (command.upload.upload) return enqueue_large(command, effects);
  return outcome_of(enqueue_all(command, command.size, effects));
}

Outcome Machine::enqueue_large(const Enqueue& command, Effects& effects) {
  LargeBodies::Parts parts = state_->bodies.take_upload(command.upload);
  std::uint64_t bytes = 0;
  for (const BodyPart& part : parts)
    bytes += part.size;
  // Parts are dropped when their session ends, so the next session may have sent only the rest.
  const bool complete = !parts.empty() && bytes == command.upload_octets;
  const Enqueued enqueued =
      complete ? enqueue_all(command, command.size + bytes, effects) : Enqueued();
  state_->bodies.attach_parts(command.message, std::move(parts), enqueued.references, effects);
  if (!complete && command.sequence)
    for (QueueId id : command.queues)
      if (queues().takes_messages(id)) note_sequence(*state_->queues.find(id), command, false);
  return complete ? outcome_of(enqueued) : Outcome{OutcomeCode::rejected, 0};
}

Machine::Enqueued Machine::enqueue_all(const Enqueue& command, std::uint64_t size,
                                       Effects& effects) {
  if (command.preparation.decides()) return decide_prepared(command, effects);
  Enqueued enqueued;
  for (QueueId id : command.queues) {
    QueueRecord* record = state_->queues.find(id);
    const bool open = record != nullptr && !record->sealed;
    if (open && record->index) {
      const IndexResult result =
          state_->streams.add_to_index(*record, command, static_cast<std::uint32_t>(size), effects);
      ++enqueued.queues;
      enqueued.references += result == IndexResult::stored ? 1 : 0;
      enqueued.refused |= result == IndexResult::refused;
      continue;
    }
    if (open && is_duplicate(*record, command)) {
      note_sequence(*record, command, true);
      ++enqueued.queues;
      continue;
    }
    const bool full = is_full(command, id, record);
    enqueued.refused |= full;
    if (!open) continue;
    const auto bytes = static_cast<std::uint32_t>(size);
    if (full) {
      note_sequence(*record, command, false);
      // A prepared message must stay invisible until it is committed, even as a dead letter.
      if (!dead_letters_refused(*record->settings) || command.preparation) continue;
      dead_letter(*record, command.message, bytes, DeathReason::maxlen, effects);
      ++enqueued.references;
      continue;
    }
    accept(*record, command, bytes, effects);
    ++enqueued.queues;
    ++enqueued.references;
  }
  state_->bodies.add_message(command.message, enqueued.references);
  return enqueued;
}

// Checked before max-length, so that a full queue does not reject a message that it already has.
bool Machine::is_duplicate(QueueRecord& record, const Enqueue& command) {
  if (command.sequence && record.publishers) {
    state_->queues.mark_changed(record.id);
    if (record.publishers->has_had(command.sequence, command.stamp)) return true;
  }
  if (command.preparation)  // its deduplication key counts only once it is committed
    return record.prepared && record.prepared->waits(command.preparation.id);
  const DuplicateWindow::Bounds& bounds = record.settings->duplicates;
  if (bounds.keys == 0 || !command.duplicate) return false;
  state_->queues.mark_changed(record.id);
  return record.duplicates.edit().knows(command.duplicate, command.stamp, bounds);
}

// A refused sequence number may be published again, even after higher ones were accepted.
void Machine::note_sequence(QueueRecord& record, const Enqueue& command, bool accepted) {
  if (!command.sequence) return;
  state_->queues.mark_changed(record.id);
  if (!record.publishers) record.publishers = std::make_unique<PublisherBook>();
  if (accepted)
    record.publishers->take(command.sequence, command.stamp);
  else
    record.publishers->refuse(command.sequence, command.stamp);
}

void Machine::accept(QueueRecord& record, const Enqueue& command, std::uint32_t size,
                     Effects& effects) {
  state_->queues.mark_changed(record.id);
  note_sequence(record, command, true);
  if (record.keys && command.headers != nullptr)
    record.keys->expect(command.message,
                        command.headers->key_of(record.settings->stream->compaction_key));
  if (command.preparation) return state_->schedule.prepare(record, command, size);
  const DuplicateWindow::Bounds& bounds = record.settings->duplicates;
  if (bounds.keys > 0 && command.duplicate)
    record.duplicates.edit().add(command.duplicate, command.stamp, bounds);
  const LevelNumber level = record.level(command.priority);
  if (command.delay_ms > 0)
    return state_->schedule.delay(record, {command.stamp.next(command.delay_ms), command.message,
                                           size, command.properties, level, command.ttl_ms});
  const Message message{{}, command.message, size, command.properties, {}};
  if (command.restored != nullptr)
    accept_restored(record, command, message, effects);
  else if (record.stream)
    state_->streams.append(record, message, command.stamp, effects);
  else
    record.append(level, message, command.ttl_ms, command.stamp);
  effects.grown.push_back(record.id);
}

// The queue need not have the settings that it had in the backup. State that it cannot hold is
// ignored.
void Machine::accept_restored(QueueRecord& record, const Enqueue& command, const Message& message,
                              Effects& effects) {
  const RestoredState& state = *command.restored;
  if (record.stream)
    return state_->streams.append_restored(record, message, state, command.stamp, effects);
  if (state.as == RestoredAs::dead_letter && record.settings->dead_letters &&
      state.number < std::to_underlying(DeathReason::undecided))
    return dead_letter(record, message.id, message.size, static_cast<DeathReason>(state.number),
                       effects);
  const LevelNumber level = record.level(command.priority);
  const Ordinal ordinal = record.messages.next(level);
  record.append(level, message, command.ttl_ms, command.stamp);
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

Outcome Machine::restore_deduplication(QueueId id, std::string_view slice, const TimeShift& shift) {
  QueueRecord* record = state_->queues.find(id);
  if (record == nullptr || record->sealed) return {OutcomeCode::queue_gone, 0};
  state_->queues.mark_changed(id);
  return {merge_deduplication_slice(*record, slice, shift) ? OutcomeCode::ok
                                                           : OutcomeCode::rejected};
}

// A commit or rollback is not stored as a message, so it adds no references.
Machine::Enqueued Machine::decide_prepared(const Enqueue& command, Effects& effects) {
  const DuplicateKey& id = command.preparation.id;
  const bool commits = command.preparation.step == PrepareStep::commit;
  Enqueued enqueued;
  enqueued.if_no_queue = commits ? OutcomeCode::not_prepared : OutcomeCode::ok;
  for (QueueId queue : command.queues) {
    QueueRecord* record = state_->queues.find(queue);
    if (record == nullptr || record->sealed || !record->prepared) continue;
    state_->queues.mark_changed(queue);
    const auto message = state_->schedule.take_prepared(*record, id);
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
      state_->schedule.discard(*record, *message, effects);
    }
  }
  return enqueued;
}

// Enqueues the message as if it were published now. It keeps the reference that it has.
void Machine::commit_prepared(QueueRecord& record, const PreparedMessage& message, Stamp now,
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
    state_->schedule.discard(record, message, effects);
  else
    accept(record, command, message.size, effects);
}

Outcome Machine::add_part(UploadKey upload, const BodyPart& part, Effects&) {
  state_->bodies.add_part(upload, part);
  return {};
}

Outcome Machine::drop_upload(UploadKey upload, Effects& effects) {
  state_->bodies.drop_upload(upload, effects);
  state_->streams.drop_holds(upload, upload, now_, effects);
  return {};
}

Outcome Machine::settle(QueueId id, SettleKind kind, std::span<const MessageId> accepted,
                        Effects& effects, std::string_view annotations) {
  QueueRecord* record = state_->queues.find(id);
  if (record == nullptr || record->stream) return {};  // a stream has no checkouts
  if (!annotations.empty())
    for (MessageId message : accepted)
      if (record->messages.find(message)) state_->annotations.merge(id, message, annotations);
  if (kind == SettleKind::reject && record->settings->dead_letters)
    drop(id, DeathReason::rejected, accepted, effects);
  else if (removes(kind))
    remove_messages(*record, accepted, effects);
  else
    return_messages(*record, kind, accepted, effects);
  return {};
}

void Machine::remove_messages(QueueRecord& record, std::span<const MessageId> accepted,
                              Effects& effects) {
  const std::vector<Message> removed = record.messages.erase(accepted);
  for (const Message& message : removed) {
    erase_key(record.returns, message.ordinal);
    erase_key(record.retries, message.ordinal);
    effects.settled.push_back({record.id, message.ordinal, message.id});
    release(record.id, message.id, effects);
  }
  if (!removed.empty()) state_->queues.mark_changed(record.id);
}

void Machine::return_messages(QueueRecord& record, SettleKind kind,
                              std::span<const MessageId> accepted, Effects& effects) {
  for (MessageId id : accepted) {
    auto message = record.messages.find(id);
    if (!message) continue;
    const bool failed = counts_as_failure(kind);
    if (failed || record.settings->counts_returns) {
      state_->queues.mark_changed(record.id);
      const auto limit = record.settings->delivery_limit;
      Returns& returns = record.returns.edit()[message->ordinal];
      ++returns.all;
      if (failed && ++returns.failed > limit.value_or(unlimited)) {
        drop_message(record, *message, DeathReason::delivery_limit, effects);
        continue;
      }
    }
    delay_retry(record, *message, failed);
    effects.returned.push_back({record.id, message->ordinal, id});
  }
}

void Machine::release(QueueId id, MessageId message, Effects& effects) {
  state_->annotations.erase(id, message);
  state_->bodies.release(message, effects);
}

// Only stores the time. The message keeps its position, and RetryDelays skips it until then.
void Machine::delay_retry(QueueRecord& record, const Message& message, bool failed) {
  if (record.settings->retry.kind == RetryKind::disabled) return;
  const std::uint32_t deliveries = queues().returns(record.id, message.ordinal).failed;
  const std::uint64_t delay_ms = record.settings->retry.delay_ms(failed, deliveries);
  if (delay_ms > 0)
    record.retries.edit()[message.ordinal] = now_.next(delay_ms);
  else
    erase_key(record.retries, message.ordinal);
  state_->queues.mark_changed(record.id);
}

void Machine::drop(QueueId id, DeathReason reason, std::span<const MessageId> messages,
                   Effects& effects) {
  QueueRecord* record = state_->queues.find(id);
  if (record == nullptr || record->stream) return;
  for (MessageId message : messages)
    if (auto found = record->messages.find(message)) drop_message(*record, *found, reason, effects);
}

void Machine::drop_message(QueueRecord& record, const Message& message, DeathReason reason,
                           Effects& effects) {
  record.messages.erase(message.id);
  erase_key(record.returns, message.ordinal);
  erase_key(record.retries, message.ordinal);
  const MessageRef ref{record.id, message.ordinal, message.id};
  effects.settled.push_back(ref);
  effects.died.push_back({ref, reason});
  if (record.settings->dead_letters)
    dead_letter(record, message.id, message.size, reason, effects);
  else
    release(record.id, message.id, effects);
  state_->queues.mark_changed(record.id);
}

// The dead letter takes over the queue's reference to the message.
void Machine::dead_letter(const QueueRecord& record, MessageId message, std::uint32_t size,
                          DeathReason reason, Effects& effects) {
  state_->dead_letters.add(record.id, *record.settings->dead_letters,
                           {DeadLetterNumber(), message, now_, reason, size});
  effects.dead_letters.push_back(record.id);
}

void Machine::finish_dead_letter(QueueId id, DeadLetterNumber number, Effects& effects) {
  // A question about a prepared message may end after that message has entered its queue.
  if (const DeadLetter* letter = annotations().empty() ? nullptr : dead_letters().next(id, number);
      letter != nullptr && letter->number == number && letter->reason != DeathReason::undecided)
    state_->annotations.erase(id, letter->message);
  if (auto message = state_->dead_letters.finish(id, number))
    state_->bodies.release(*message, effects);
}

void Machine::release_due(Stamp stamp, Effects& effects) {
  state_->schedule.release_due(stamp, effects);
  state_->streams.expire(stamp, effects);
}

void Machine::mark(QueueId id, LevelNumber level, Ordinal below, Effects& effects,
                   MarkChange change) {
  QueueRecord* record = state_->queues.find(id);
  if (record == nullptr || level.value > record->settings->highest_priority()) return;
  if (change == MarkChange::delivered) {
    Ordinal& delivered = record->delivered.edit()[level];
    // Messages that earlier leaders delivered remain marked as delivered.
    delivered =
        std::max(below, std::min(delivered, record->messages.mark(level).redelivered_below));
    return state_->queues.mark_changed(id);
  }
  const bool lowers = change == MarkChange::lower;
  const Mark mark = record->messages.mark(level);
  below = std::max(below, mark.redelivered_below);
  if (lowers ? below < mark.committed : below > mark.committed) {
    record->messages.at(level).mark.committed = below;
    state_->marked.insert(id);
    state_->queues.mark_changed(id);
  }
  (lowers ? effects.lowered : effects.marked).push_back(id);
}

Outcome Machine::transact(const TransactionStep& step, TransactionWork work, Effects& effects) {
  auto verdict = state_->transactions.apply(step, std::move(work), now_);
  const bool all_accepted = verdict.to_commit.publish(*this, state_->bodies, now_, effects);
  if (step.action == TransactionAction::decide && step.allows_partial && !all_accepted) {
    verdict.is_partial = true;
    state_->transactions.set_partial(step.id);
  }
  if (verdict.is_partial)
    verdict.to_commit.requeue(*this, effects);
  else
    verdict.to_commit.settle(*this, effects);
  verdict.to_roll_back.roll_back(*this, state_->bodies, effects);
  if (verdict.is_partial) return {OutcomeCode::ok, std::to_underlying(TransactionRefusal::full)};
  if (verdict.refusal == TransactionRefusal::none) return {};
  return {OutcomeCode::rejected, std::to_underlying(verdict.refusal)};
}

void Machine::end_session(SessionId session, Effects& effects) {
  state_->holdings.end_session(session, effects);
  state_->bodies.drop_uploads(session, effects);
  state_->streams.drop_holds({{session.node, Incarnation(0)}, UploadId(0)},
                             {session, UploadId(~0ull)}, now_, effects);
  effects.ended.push_back(session);
}

std::optional<Stamp> Machine::next_due() const {
  const auto message = state_->schedule.next_due(), stream = state_->streams.next_due();
  return message && stream ? std::min(message, stream) : message ? message : stream;
}

std::size_t Machine::memory_bytes() const {
  std::size_t total = live_entries().memory_octets() + large_bodies().memory_octets() +
                      dead_letters().memory_octets() + annotations().memory_bytes();
  for_each_queue([&](const QueueRecord& record) { total += record_memory_bytes(record); });
  return total;
}

std::string Machine::encoded_group() const {
  return encode_group_chunk(*state_);
}

std::optional<std::string> Machine::encoded_queue(QueueId id) const {
  const QueueRecord* record = find(id);
  if (record == nullptr) return std::nullopt;
  return encode_queue_chunk(*record);
}

bool Machine::restore_group(std::string_view bytes) {
  return decode_group_chunk(bytes, *state_);
}

bool Machine::restore_queue(std::string_view bytes, LevelLists omitted) {
  return decode_queue_chunk(bytes, *state_, std::move(omitted));
}

}  // namespace warren::queue
