// Delayed messages: kept aside when they are published, ready when the log's time has come to
// theirs. docs/decisions/0009-delayed-messages.md.
#include <algorithm>

#include "broker/queue/machine.h"

namespace warren::queue {

namespace {

// Millions may be due at once: so many become ready in one entry, among other work, and so many of
// one queue before another has its turn.
constexpr std::size_t ripe_an_entry = 8192;
constexpr std::size_t ripe_a_turn = 256;

}  // namespace

void Machine::delay(QueueRecord& record, const DelayedMessage& message) {
  const auto before = record.next_due();
  record.delayed.add(message);
  due_.move(record.id, before, record.next_due());
}

// It stays where it is; the leader hands it out no earlier.
void Machine::delay_retry(QueueRecord& record, const Message& message, bool failed) {
  if (record.settings.retry.kind == RetryKind::disabled) return;
  const std::uint32_t deliveries = returns(record.id, message.ordinal).failed;
  const std::uint64_t delay = record.settings.retry.delay_ms(failed, deliveries);
  if (delay > 0)
    record.retries[message.ordinal] = now_.next(delay);
  else
    record.retries.erase(message.ordinal);
  changed_.insert(record.id);
}

void Machine::ripen(Stamp stamp, Effects& effects) {
  for (std::size_t left = ripe_an_entry; left > 0;) {
    const auto id = due_.due(stamp);
    if (!id) return;
    QueueRecord& record = *at(*id);
    const auto before = record.next_due();
    left -= record.delayed.take_due(
        stamp, std::min(left, ripe_a_turn), [&](const DelayedMessage& message) {
          put(record, message.level, {{}, message.id, message.size, message.properties, {}},
              message.ttl_ms, stamp, effects);
        });
    due_.move(*id, before, record.next_due());
    if (record.prepared) left -= ask_back(record, stamp, std::min(left, ripe_a_turn), effects);
    changed_.insert(*id);
    effects.grown.push_back(*id);
  }
}

void Machine::drop_aside(QueueRecord& record, Effects& effects) {
  const auto drop = [&](const auto& message) { release(message.id, effects); };
  due_.move(record.id, record.next_due(), std::nullopt);
  record.delayed.for_each(drop);
  record.delayed.clear();
  if (!record.prepared) return;
  record.prepared->for_each(drop);
  record.prepared->clear();
}

}  // namespace warren::queue
