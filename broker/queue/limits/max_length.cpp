#include "broker/queue/limits/max_length.h"

#include "broker/queue/dispatch/ready_reader.h"
#include "broker/queue/limits/message_ttl.h"

namespace warren::queue {

void drop_over_max_length(DispatchContext& context, MessageDrops& drops, DispatchQueue& queue,
                          const QueueRecord& record, Needs& needs) {
  const Settings& settings = *record.settings;
  if (!settings.limits_length() || settings.overflow != Overflow::drop_head) return;
  const QueueCounts counts = context.queues.counts(queue.id);
  std::uint64_t messages = counts.ready, bytes = counts.ready_bytes;
  ReadyReader ready(queue, record, context.window);
  while ((settings.max_length && messages > *settings.max_length) ||
         (settings.max_octets && bytes > *settings.max_octets)) {
    const auto next = ready.peek();
    if (!next) return;
    const DeathReason reason =
        is_expired(queue, next->message, context.term) ? DeathReason::expired : DeathReason::maxlen;
    if (!drops.drop(queue, ready, next->message, reason, needs)) return;
    --messages;
    bytes -= next->message.size;
  }
}

bool fits_max_length(const DispatchContext& context, QueueId id, const Settings& settings,
                     Load coming, std::uint64_t size) {
  if (!settings.limits_length() || settings.overflow == Overflow::drop_head) return true;
  const QueueCounts counts = context.queues.counts(id);
  const TransactionTable::Reserved reserved = context.machine.transactions().reserved(id);
  std::uint64_t messages = counts.ready + coming.messages + reserved.messages;
  std::uint64_t bytes = counts.ready_bytes + coming.octets + reserved.bytes;
  const DeadLetters::Source* dead = context.machine.dead_letters().find(id);
  if (dead != nullptr && dead->route.retained) {
    messages += dead->waiting;
    bytes += dead->octets;
  }
  // Delayed and prepared messages, and those that wait for a retry, count already: they cannot be
  // rejected when they become ready.
  if (const QueueRecord* record = context.machine.find(id)) {
    messages += counts.delayed;
    bytes += record->aside_octets();
    if (const DispatchQueue* queue = context.queues.find(id)) bytes += queue->retries->bytes();
  }
  return messages < settings.max_length.value_or(UINT64_MAX) &&
         bytes + size <= settings.max_octets.value_or(UINT64_MAX);
}

}  // namespace warren::queue
