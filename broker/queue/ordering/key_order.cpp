#include "broker/queue/ordering/key_order.h"

#include <fmt/format.h>

#include <set>

#include "broker/queue/dispatch/dispatch_queue.h"

namespace warren::queue {

namespace {

// A queue with x-order-key has no priorities.
const MessageList& ordered_messages(const QueueRecord& record) {
  return record.messages.top().messages;
}

void stop_holding_back(DispatchQueue& queue, const QueueRecord& record, Ordinal ordinal,
                       bool is_seen) {
  const auto message = record.messages.find(ordinal);
  if (message && !queue.is_unavailable(*message)) queue.returned.edit()[ordinal] |= is_seen;
}

}  // namespace

bool join_key_line(DispatchQueue& queue, const QueueRecord& record, Ordinal ordinal) {
  const OrderKey key = ordered_messages(record).key_of(ordinal);
  return !key || queue.order.edit().lines.add(key, ordinal, ordered_messages(record));
}

void advance_key_line(DispatchQueue& queue, const QueueRecord& record, Ordinal removed) {
  // Below an earlier leader's mark, a successor would otherwise be flagged as redelivered.
  const bool remembers = queue.cursor(LevelNumber()) < record.messages.top().mark.redelivered_below;
  if (const auto next =
          queue.order.edit().lines.remove(removed, ordered_messages(record), remembers))
    stop_holding_back(queue, record, *next, false);
}

void advance_key_lines(DispatchQueue& queue, const QueueRecord& record) {
  if (queue.order->lines.empty()) return;
  for (const Ordinal next : queue.order.edit().lines.remove_missing(ordered_messages(record)))
    stop_holding_back(queue, record, next, false);
}

bool resume_parked(DispatchQueue& queue, const QueueRecord& record, KeyOwners::Resume which) {
  if (!queue.order->owners.has_parked()) return false;
  const auto resumed =
      queue.order.edit().owners.resume(which, queue.consumers, ordered_messages(record));
  for (const auto& [ordinal, is_seen] : resumed)
    stop_holding_back(queue, record, ordinal, is_seen);
  return !resumed.empty();
}

std::optional<Message> oldest_held_back(DispatchQueue& queue, const QueueRecord& record) {
  if (queue.order->lines.empty()) return std::nullopt;
  KeyOrder& order = queue.order.edit();
  const Ordinal cursor = queue.cursor(LevelNumber());
  std::optional<Message> oldest;
  if (order.holds_back())
    ordered_messages(record).for_each(order.held_back_from, [&](const Message& message) {
      if (message.ordinal >= cursor) return false;
      if (!queue.is_unavailable(message) && !queue.returned->contains(message.ordinal))
        oldest = message;
      return !oldest;
    });
  order.held_back_from = oldest ? oldest->ordinal : cursor;
  return oldest;
}

bool is_all_held_back(const DispatchQueue& queue, const QueueRecord& record) {
  return record.settings->orders_by_key() && queue.returned->empty() &&
         (queue.cursor(LevelNumber()) >= record.messages.top().next ||
          queue.order->owners.is_full());
}

bool waits_for_its_key(const DispatchQueue& queue, const QueueRecord& record, Ordinal ordinal) {
  const OrderKey key = ordered_messages(record).key_of(ordinal);
  return key && ordinal >= queue.order->held_back_from &&
         (!queue.order->lines.is_first(key, ordinal) || queue.order->owners.is_parked(ordinal));
}

// Only the oldest message of a key is held by a session, and only that one starts a line.
std::string broken_key_invariant(const DispatchQueue& queue, const QueueRecord& record) {
  std::string broken;
  if (!record.settings->orders_by_key()) return broken;
  std::set<OrderKey> keys;
  record.messages.for_each([&](const Message& message) {
    const OrderKey key = ordered_messages(record).key_of(message.ordinal);
    if (!key) return true;
    const bool is_oldest = keys.insert(key).second;
    const Checkout* checkout = queue.checkouts.find(message.id);
    if (!is_oldest && checkout != nullptr && !checkout->settling)
      broken = fmt::format("queue {}: ordinal {} is held, but is not the oldest of its key",
                           queue.id, message.ordinal);
    else if (queue.passed(message.ordinal) &&
             queue.order->lines.is_first(key, message.ordinal) != is_oldest)
      broken = fmt::format("queue {}: ordinal {} has the wrong place in its key's line", queue.id,
                           message.ordinal);
    return broken.empty();
  });
  return broken;
}

}  // namespace warren::queue
