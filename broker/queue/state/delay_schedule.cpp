#include "broker/queue/state/delay_schedule.h"

#include <algorithm>
#include <memory>

#include "broker/queue/ledger/removals.h"

namespace warren::queue {

namespace {

// Millions of messages may be due at once. These bound the work of one log entry, and the share
// that one queue gets before the next due queue is chosen.
constexpr std::size_t max_due_per_entry = 8192;
constexpr std::size_t max_due_per_turn = 256;

}  // namespace

void DelaySchedule::delay(QueueRecord& record, const DelayedMessage& message) {
  const auto before = record.next_due();
  record.delayed.add(message);
  due_.move(record.id, before, record.next_due());
}

void DelaySchedule::prepare(QueueRecord& record, const Enqueue& command, std::uint32_t size) {
  const Preparation& preparation = command.preparation;
  if (!record.prepared) record.prepared = std::make_unique<PreparedMessages>();
  // A publisher that cannot be queried gets as much time as all queries would have taken.
  const std::uint64_t wait_ms =
      preparation.timeout_ms + (preparation.asks ? 0 : question_interval_ms * most_questions);
  const Stamp due =
      preparation.is_kept && !preparation.asks ? Stamp() : command.stamp.next(wait_ms);
  const std::uint8_t questions = preparation.is_kept ? endless_questions : most_questions;
  const auto before = record.next_due();
  record.prepared->add(preparation.id, {command.message, size, command.properties, command.priority,
                                        command.ttl_ms, command.delay_ms, command.duplicate, due,
                                        preparation.asks ? questions : std::uint8_t{0}});
  due_.move(record.id, before, record.next_due());
}

std::optional<PreparedMessage> DelaySchedule::take_prepared(QueueRecord& record,
                                                            const DuplicateKey& id) {
  const auto before = record.next_due();
  auto message = record.prepared->take(id);
  due_.move(record.id, before, record.next_due());
  return message;
}

std::optional<DelayedMessage> DelaySchedule::take_delayed(QueueRecord& record,
                                                          const DelayedTraits::Key& key) {
  const auto before = record.next_due();
  auto message = record.delayed.take(key);
  due_.move(record.id, before, record.next_due());
  return message;
}

void DelaySchedule::make_ready(QueueRecord& record, const DelayedMessage& due, Stamp now,
                               Effects& effects) {
  const Message message{{}, due.id, due.size, due.properties, {}};
  if (!record.message_keys->empty())
    record.message_keys.edit().make_ready(due.id, record.messages.next(due.level));
  if (record.stream)
    streams_.append(record, message, now, effects);
  else
    record.append(due.level, message, due.ttl_ms, now);
}

void DelaySchedule::discard(QueueRecord& record, MessageId message, Removal reason,
                            Effects& effects) {
  remove_taken(record, message, reason);
  bodies_.release(message, effects);
}

void DelaySchedule::release_due(Stamp now, Effects& effects) {
  for (std::size_t left = max_due_per_entry; left > 0;) {
    const auto id = due_.due(now);
    if (!id) break;
    QueueRecord& record = *queues_.find(*id);
    left -= release_delayed(record, now, std::min(left, max_due_per_turn), effects);
    if (record.prepared)
      left -= ask_publishers(record, now, std::min(left, max_due_per_turn), effects);
    queues_.mark_changed(*id);
    effects.grown.push_back(*id);
  }
}

// Returns how many messages became ready.
std::size_t DelaySchedule::release_delayed(QueueRecord& record, Stamp now, std::size_t limit,
                                           Effects& effects) {
  const auto before = record.next_due();
  const std::size_t released = record.delayed.take_due(
      now, limit, [&](const DelayedMessage& due) { make_ready(record, due, now, effects); });
  due_.move(record.id, before, record.next_due());
  return released;
}

// A query is sent like a dead letter. It holds a reference to the message, whose headers say whom
// to ask. Returns how many messages were handled.
std::size_t DelaySchedule::ask_publishers(QueueRecord& record, Stamp now, std::size_t limit,
                                          Effects& effects) {
  const auto before = record.next_due();
  std::size_t done = 0;
  for (; done < limit; ++done) {
    const PreparedMessage* first = record.prepared->first_due(now);
    if (first == nullptr) break;
    // The previous query is still queued behind dead letters that cannot be delivered.
    if (dead_letters_.waits(record.id, first->question)) {
      record.prepared->postpone(now);
      continue;
    }
    const auto message = record.prepared->take_due(now, dead_letters_.next_number());
    if (message->questions == 0) {
      discard(record, message->id, Removal::undecided, effects);
      effects.undecided.push_back(record.id);
      continue;
    }
    bodies_.add_reference(message->id);
    dead_letters_.add(record.id, record.settings->dead_letters.value_or(DeadLettering()),
                      {DeadLetterNumber(), message->id, now, DeathReason::undecided, 0});
    effects.dead_letters.push_back(record.id);
  }
  due_.move(record.id, before, record.next_due());
  return done;
}

void DelaySchedule::drop_all(QueueRecord& record, Removal reason, Effects& effects) {
  const auto release = [&](const auto& message) { bodies_.release(message.id, effects); };
  due_.move(record.id, record.next_due(), std::nullopt);
  record.delayed.for_each(release);
  if (record.prepared) record.prepared->for_each(release);
  remove_all_aside(record, reason);
}

}  // namespace warren::queue
