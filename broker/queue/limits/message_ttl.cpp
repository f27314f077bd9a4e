#include "broker/queue/limits/message_ttl.h"

#include "broker/queue/dispatch/dispatch_context.h"
#include "broker/queue/dispatch/ready_reader.h"
#include "broker/queue/filling.h"

namespace warren::queue {

bool is_expired(const DispatchQueue& queue, const Message& message, const LeaderTerm& term) {
  if (!message.deadline || message.deadline > term.stamp()) return false;
  auto level = queue.levels.find(level_of(message.ordinal));
  return level != queue.levels.end() && message.ordinal < level->second.offered;
}

std::optional<Ready> MessageTtl::next_unexpired(DispatchQueue& queue, ReadyReader& ready,
                                                Needs& needs) {
  for (;;) {
    auto next = ready.peek();
    if (!next || !is_expired(queue, next->message, context_.term)) return next;
    if (!drops_.drop(queue, ready, next->message, DeathReason::expired, needs)) return std::nullopt;
  }
}

void MessageTtl::drop_expired(DispatchQueue& queue, const QueueRecord& record, Needs& needs) {
  if (record.messages.dated() == 0 || is_filling(*record.settings)) return clear_deadline(queue);
  std::optional<BootTime> next;
  record.messages.for_each_level([&](LevelNumber number, const Level&) {
    ReadyReader ready(queue, record, context_.window, number);
    const auto head = next_unexpired(queue, ready, needs);
    if (head && head->message.deadline)
      next = earliest_of({next, context_.term.time_of(head->message.deadline)});
  });
  deadlines_.set(queue.id, queue.ttl.deadline_, next);
}

DispatchQueue* MessageTtl::take_due() {
  const auto due = deadlines_.due(context_.term.now());
  if (!due) return nullptr;
  DispatchQueue& queue = context_.queues.at(*due);
  clear_deadline(queue);
  return &queue;
}

void MessageTtl::clear_deadline(DispatchQueue& queue) {
  deadlines_.set(queue.id, queue.ttl.deadline_, std::nullopt);
}

}  // namespace warren::queue
