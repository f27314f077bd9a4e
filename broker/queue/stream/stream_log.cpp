#include "broker/queue/stream/stream_log.h"

#include <algorithm>
#include <cstdint>

#include "broker/base/check.h"
#include "broker/queue/ledger/removals.h"
#include "broker/queue/stream/size_limit.h"
#include "broker/queue/stream/stream_rows.h"

namespace warren::queue {

namespace {

// A large message or a long pause can put many messages over a limit at once. Dropping them must
// not block the group, so the rest is dropped by later entries.
constexpr std::size_t max_drops_per_step = 4096;

}  // namespace

void StreamLog::append(QueueRecord& record, Message message, Stamp now, Effects& effects,
                       const BatchRow& batch) {
  message.ordinal = record.messages.next(LevelNumber());
  store(record, message, now, batch);
  if (record.tail && has_timers()) {
    const std::uint64_t max_age_ms = record.settings->stream->max_age_ms.value_or(UINT64_MAX);
    record.tail->add(message, now.next(std::min(StreamTail::max_lag_ms, max_age_ms)));
  }
  if (record.keys) compact(record, message, now, effects);
  apply_retention(record, now, effects);
}

// A tail must have no gap, so restored messages do not start one, and cannot skip offsets in one.
void StreamLog::append_restored(QueueRecord& record, Message message, const RestoredState& state,
                                Stamp now, Effects& effects, const BatchRow& batch) {
  const LevelNumber only;
  const Ordinal offset(state.number);
  if (state.as != RestoredAs::in_stream || level_of(offset) != only ||
      (record.tail && record.tail->first()))
    return append(record, message, now, effects, batch);
  Level& level = record.messages.at(only);
  message.ordinal = level.next = std::max(level.next, offset);
  // The cleaner leaves gaps in front, where consumers may have their offsets.
  const bool begins_here =
      record.messages.empty() && !record.settings->stream->cleans_keys &&
      first_row(record).value_or(stream_log::Row()).kind == stream_log::RowKind::records;
  store(record, message, Stamp(now.value - std::min(now.value, state.duration_ms)), batch);
  if (begins_here) record.stream->trim(message.ordinal);
  if (record.keys) compact(record, message, now, effects);
  apply_retention(record, now, effects);
}

void StreamLog::store(QueueRecord& record, const Message& message, Stamp arrived,
                      const BatchRow& batch) {
  if (record.uses_log())
    return record.messages.append_to_log(
        {message.ordinal, message.records, message.id, message.size, message.properties,
         batch.timestamp_ms.value_or(arrived.value + standstill_ms_), arrived, message.removed,
         batch.kind, batch.transaction},
        record.id, pages_.store());
  CHECK(message.records == 1, "stream {} cannot hold a batch", record.id);
  record.stream->note(message.ordinal, arrived);
  record.messages.append(LevelNumber(), message);
}

// Keeps only the newest message of each key. A tombstone is dropped after a time, unless it is the
// newest message of the stream. Holds do not apply: they are on histories, which have no keys.
void StreamLog::compact(QueueRecord& record, const Message& newest, Stamp now, Effects& effects) {
  const Ordinal ordinal = record.messages.next(LevelNumber()).previous();
  const auto drop_at = [&](Ordinal old) {
    const auto message = record.messages.find(old);
    if (!message) return;
    drop(record, *message, Removal::compaction, effects);
    record.stream->note_gap(record.messages.top().messages);
  };
  if (const auto replaced = record.keys->add(newest.id, ordinal, newest.size == 0, now))
    drop_at(*replaced);
  for (std::size_t left = max_drops_per_step; left > 0; --left) {
    const auto tombstone = record.keys->end_deletion(now);
    if (!tombstone) return;
    drop_at(*tombstone);
  }
}

// Retention is applied only by log entries, so that it is a function of the log. The newest message
// stays whatever its size, and except in a topic whatever its age. Returns how many were dropped.
std::size_t StreamLog::apply_retention(QueueRecord& record, Stamp now, Effects& effects) {
  const Retention& retention = *record.settings->stream;
  const AgeLimit age_limit(record, retention.max_age_ms, now, has_timers());
  bool trimmed = false;
  std::size_t dropped = trim_tail(record, now, effects);
  if (record.index) dropped += record.index->expire(now, max_drops_per_step, effects);
  for (std::size_t left = max_drops_per_step; left > 0 && record.messages.rows() > 0; --left) {
    if (!pages_.store().damage().empty()) break;  // the record still counts the missing rows
    const auto first = first_row(record);
    const bool is_newest = record.messages.rows() == 1;
    const bool too_old = age_limit.excludes(*first) && (!is_newest || retention.may_become_empty);
    const bool is_over_limit = too_old || must_drop_for_size(record, *first);
    if (!is_over_limit && first->end() > record.stream->first()) break;
    if (has_holds() && holds_.keeps(record.id, first->offset, now, record.messages.octets())) break;
    drop(record, message_of(*first), is_over_limit ? Removal::retention : Removal::deleted,
         effects);
    record.stream->trim(is_newest ? record.messages.top().next : first->end());
    ++dropped;
    trimmed = true;
  }
  if (!record.messages.empty() && (trimmed || record.keys)) {
    const Ordinal first = first_offset(record);
    record.stream->trim(first);
    record.stream->trim_times(first_row(record)->offset);
    if (record.keys) record.keys->trim(first, record.messages.size());
  }
  timers_.update(record);
  return dropped;
}

// Returns how many messages left the tail.
std::size_t StreamLog::trim_tail(QueueRecord& record, Stamp now, Effects& effects) {
  std::size_t dropped = 0;
  for (; record.tail && dropped < max_drops_per_step; ++dropped) {
    const auto expired = record.tail->take_expired(now);
    if (!expired) break;
    if (!record.messages.find(expired->ordinal)) bodies_.release(expired->id, effects);
  }
  return dropped;
}

void StreamLog::drop(QueueRecord& record, const Message& message, Removal reason,
                     Effects& effects) {
  remove_message(record, message.id, reason);
  if (!record.tail || !record.tail->contains(message.ordinal)) bodies_.release(message.id, effects);
}

bool StreamLog::admit_offset(QueueId id, std::string_view tag, OffsetKind kind) {
  QueueRecord* record = queues_.find(id);
  return record != nullptr && record->stream && record->stream->admit(tag, kind);
}

void StreamLog::store_offset(QueueId id, std::string_view tag, Ordinal next, bool reset,
                             Seniority reset_at) {
  QueueRecord* record = queues_.find(id);
  if (record == nullptr || !record->stream) return;
  if (reset)
    record->stream->reset(tag, next, reset_at);
  else
    record->stream->read_through(tag, next);
  queues_.mark_changed(id);
}

Outcome StreamLog::trim(const StreamTrim& trim) {
  QueueRecord* record = queues_.find(trim.stream);
  if (record == nullptr || record->sealed) return {OutcomeCode::queue_gone, 0};
  if (!record->uses_log()) return {OutcomeCode::rejected, 0};
  const Ordinal end = record->messages.top().next;
  if (const Ordinal start = trim.below.value_or(end); start <= end) {
    record->stream->trim(start);
    timers_.update(*record);
    queues_.mark_changed(record->id);
  }
  return {OutcomeCode::ok, first_offset(*record).value};
}

Outcome StreamLog::restore_bounds(QueueId id, Ordinal start, Ordinal end) {
  QueueRecord* record = queues_.find(id);
  if (record == nullptr || record->sealed) return {OutcomeCode::queue_gone, 0};
  const LevelNumber only;
  if (level_of(end) != only) return {OutcomeCode::rejected, 0};
  if (!record->uses_log()) return {};
  Level& level = record->messages.at(only);
  level.next = std::max(level.next, end);
  if (const auto first = first_row(*record); !first || start < first->end())
    record->stream->trim(start);
  queues_.mark_changed(id);
  return {};
}

// A stream that begins later has lost rows to retention, and its consumers must notice that.
Outcome StreamLog::restore_leading_gap(QueueId id, stream_log::OffsetRange gap) {
  QueueRecord* record = queues_.find(id);
  // Below level 6 the result is always that of 0.5.0, which does not know this item.
  if (record == nullptr || !record->ledger.is_open()) return {OutcomeCode::rejected, 0};
  if (record->sealed) return {OutcomeCode::queue_gone, 0};
  if (!record->uses_log() || first_offset(*record) != gap.end) return {};
  const auto first = first_row(*record);
  if (!first || first->offset != gap.end) return {};
  record->stream->extend_back(gap.first);
  if (!record->cleaning->changed_at) record->cleaning.edit().changed_at = first->id.entry;
  queues_.mark_changed(id);
  return {};
}

void StreamLog::remove(const QueueRecord& record, Effects& effects) {
  if (record.tail)
    record.tail->for_each_not_in(
        record.messages, [&](const Message& message) { bodies_.release(message.id, effects); });
  if (const stream_log::Index* index = record.messages.log()) index->remove_pages();
  timers_.remove(record.id);
  aborts_.remove(record.id);
}

void StreamLog::attach_index(QueueRecord& record) {
  if (record.needs_index() && make_index_) record.index = make_index_(record, bodies_);
}

IndexResult StreamLog::add_to_index(QueueRecord& record, const Enqueue& command, std::uint32_t size,
                                    Effects& effects) {
  const IndexResult result = record.index->add(command, size, effects);
  if (result == IndexResult::stored) record.ledger.receive(1);
  if (result == IndexResult::refused) record.ledger.note(Incident::refused);
  queues_.mark_changed(record.id);
  timers_.update(record);
  return result;
}

void StreamLog::enable_timers() {
  if (has_timers()) return;
  timers_.enable();
  queues_.for_each([this](const QueueRecord& record) { timers_.update(record); });
}

void StreamLog::expire(Stamp now, Effects& effects) {
  for (std::size_t work = 0; work < max_drops_per_step;) {
    const auto id = timers_.due(now);
    if (!id) return;
    work += 1 + apply_retention(*queues_.find(*id), now, effects);
    queues_.mark_changed(*id);
  }
}

// An abort can change which batch is the newest, and so what the size limit drops.
void StreamLog::resume_aborts(EntryIndex entry, Effects& effects) {
  while (QueueRecord* record = aborts_.next_to_resume(entry)) {
    aborts_.step(*record, entry, effects);
    timers_.update(*record);
  }
}

Outcome StreamLog::hold(UploadKey name, QueueId id, MessageId message, Stamp now) {
  const QueueRecord* record = queues_.find(id);
  if (record != nullptr && message != MessageId())
    return {bodies_.pin_parts(message, name) ? OutcomeCode::ok : OutcomeCode::rejected, 0};
  if (record == nullptr || !record->stream) return {OutcomeCode::queue_gone, 0};
  const MessageLevels& all = record->messages;
  const Ordinal end = all.next(LevelNumber());
  const std::uint64_t count = record->settings->stream->max_messages.value_or(end.value);
  holds_.add(name, {id, Ordinal(end.value - std::min(end.value, count)),
                    now.next(StreamHolds::longest_ms), all.octets() + StreamHolds::most_octets});
  return {OutcomeCode::ok, end.value};
}

// Retention cannot wait for the next publish, which may never come.
void StreamLog::drop_holds(UploadKey first, UploadKey last, Stamp now, Effects& effects) {
  if (!has_holds()) return;
  for (QueueId id : holds_.drop(first, last))
    if (QueueRecord* record = queues_.find(id)) {
      apply_retention(*record, now, effects);
      queues_.mark_changed(id);
    }
}

}  // namespace warren::queue
