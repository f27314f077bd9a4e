// Streams: what comes is kept whoever reads it, until there is too much, it is too old, or, where a
// stream is compacted, the next one of its key is there.
#include "broker/queue/machine.h"

#include <algorithm>

namespace warren::queue {

namespace {

// So many go with one that comes, if more are too many: those that a large one drives out, or that
// grew old while nothing came, must not hold up everything else. The rest goes with the next.
constexpr int most_to_go = 4096;

}  // namespace

// Retention is looked at whenever something comes, so that it is a function of the log. The newest
// message stays, whatever its size.
void Machine::retain(QueueRecord& record, Stamp now, Effects& effects) {
  const Retention& retention = *record.settings.stream;
  std::optional<Ordinal> aged;
  if (retention.max_age_ms && now.value > *retention.max_age_ms)
    aged = record.stream->before(Stamp(now.value - *retention.max_age_ms));
  const std::uint64_t most = retention.max_octets.value_or(UINT64_MAX);
  const std::uint64_t most_messages = retention.max_messages.value_or(UINT64_MAX);
  bool went = false;
  for (int left = most_to_go; left > 0 && record.messages.size() > 1; --left) {
    const auto first = record.messages.top().messages.first();
    const bool old = aged && first->ordinal < *aged;
    const bool many = record.messages.size() > most_messages;
    if (!old && !many && record.messages.octets() <= most) break;
    if (!holds_.empty() && holds_.keeps(record.id, first->ordinal, now, record.messages.octets()))
      break;
    record.messages.erase(first->id);
    release(first->id, effects);
    went = true;
  }
  if (record.messages.empty() || (!went && !record.keys)) return;
  const Ordinal first = record.messages.top().messages.first()->ordinal;
  record.stream->trim(first);
  if (record.keys) record.keys->trim(first, record.messages.size());
}

// Of the messages of one key the newest alone stays. What says that its key is deleted goes after a
// time, but not while it is the newest of all. Holds keep nothing from this: they are of histories,
// which have no keys.
void Machine::compact(QueueRecord& record, const Message& newest, Stamp now, Effects& effects) {
  const Ordinal ordinal = record.messages.next(LevelNumber()).previous();
  const auto drop = [&](Ordinal old) {
    const auto message = record.messages.find(old);
    if (!message) return;
    record.messages.erase(message->id);
    release(message->id, effects);
    record.stream->note_gap(record.messages.top().messages);
  };
  if (const auto before = record.keys->add(newest.id, ordinal, newest.size == 0, now))
    drop(*before);
  for (int left = most_to_go; left > 0; --left) {
    const auto over = record.keys->end_deletion(now);
    if (!over) return;
    drop(*over);
  }
}

void Machine::put(QueueRecord& record, LevelNumber level, Message message,
                  std::optional<std::uint64_t> ttl_ms, Stamp now, Effects& effects) {
  if (!record.stream) {
    message.deadline = record.settings.deadline(ttl_ms, now);
    record.messages.append(level, message);
    return;
  }
  const LevelNumber only;
  record.stream->note(record.messages.next(only), now);
  record.messages.append(only, message);
  if (record.keys) compact(record, message, now, effects);
  retain(record, now, effects);
}

// A body's parts become an upload that nobody publishes.
Outcome Machine::hold(UploadKey name, QueueId id, MessageId message) {
  const QueueRecord* record = find(id);
  if (record == nullptr || !record->stream) return {OutcomeCode::queue_gone, 0};
  if (message == MessageId()) {
    const MessageLevels& all = record->messages;
    const Ordinal end = all.next(LevelNumber());
    const std::uint64_t most = record->settings.stream->max_messages.value_or(end.value);
    holds_.add(name, {id, Ordinal(end.value - std::min(end.value, most)),
                      now_.next(StreamHolds::longest_ms), all.octets() + StreamHolds::most_octets});
    return {OutcomeCode::ok, end.value};
  }
  const LargeBodies::Parts* parts = large_.parts_of(message);
  if (parts == nullptr) return {OutcomeCode::rejected, 0};
  for (const BodyPart& part : *parts) {
    live_.add(part.at.entry);
    large_.add_part(name, part);
  }
  return {};
}

// What was kept for a reader only goes at once: nothing else may come for long.
void Machine::let_go(const std::set<QueueId>& streams, Effects& effects) {
  for (QueueId id : streams)
    if (QueueRecord* record = at(id)) {
      retain(*record, now_, effects);
      changed_.insert(id);
    }
}

void Machine::read_through(QueueId id, std::string_view tag, Ordinal next, bool reset) {
  QueueRecord* record = at(id);
  if (record == nullptr || !record->stream) return;
  if (reset)
    record->stream->reset(tag, next);
  else
    record->stream->read_through(tag, next);
  changed_.insert(id);
}

}  // namespace warren::queue
