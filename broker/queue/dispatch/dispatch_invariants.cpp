#include "broker/queue/dispatch/dispatch_invariants.h"

#include <cstdint>
#include <map>
#include <set>
#include <utility>

namespace warren::queue {

namespace {

std::string broken_in_checkouts(const DispatchQueue& queue, const QueueRecord* record) {
  std::uint64_t held = 0, bytes = 0, ahead = 0;
  std::set<CheckoutId> ids;
  for (const auto& [message, checkout] : queue.checkouts.all()) {
    held += checkout.settling ? 0 : 1;
    bytes += checkout.size;
    ahead += checkout.ahead ? 1 : 0;
    auto found = record == nullptr ? std::nullopt : record->messages.find(message);
    if (!found || found->ordinal != checkout.ordinal || found->size != checkout.size)
      return fmt::format("queue {}: checkout of ordinal {}, which is not there", queue.id,
                         checkout.ordinal);
    if (checkout.ahead == queue.passed(checkout.ordinal))
      return fmt::format("queue {}: ordinal {} and cursor {}", queue.id, checkout.ordinal,
                         queue.cursor(level_of(checkout.ordinal)));
    if (queue.returned->contains(checkout.ordinal) || queue.retries->contains(checkout.ordinal) ||
        queue.seen_ahead->contains(checkout.ordinal) || queue.hold.is_reserved(checkout.ordinal))
      return fmt::format("queue {}: ordinal {} is ready and held", queue.id, checkout.ordinal);
    if (!checkout.settling && !ids.insert(checkout.id).second)
      return fmt::format("queue {}: checkout {} twice", queue.id, checkout.id.counter);
  }
  if (held != queue.checkouts.held() || bytes != queue.checkouts.octets() ||
      ahead != queue.checkouts.ahead())
    return fmt::format("queue {}: {} held of {} bytes, {} ahead", queue.id, held, bytes, ahead);
  return {};
}

// Every message below the cursor is checked out or reserved, was returned, or waits for a retry or
// for its key.
std::string broken_in_order(const DispatchQueue& queue, const QueueRecord* record) {
  for (const auto& [ordinal, seen] : *queue.returned)
    if (!queue.passed(ordinal) || record == nullptr || !record->messages.find(ordinal))
      return fmt::format("queue {}: ordinal {} came back", queue.id, ordinal);
  for (const auto& [ordinal, size] : queue.hold.reserved())
    if (queue.seen_ahead->contains(ordinal) || record == nullptr ||
        !record->messages.find(ordinal) || queue.returned->contains(ordinal) ||
        !queue.hold.expects_session())
      return fmt::format("queue {}: ordinal {} is reserved", queue.id, ordinal);
  for (Ordinal ordinal : *queue.seen_ahead)
    if (queue.passed(ordinal) || record == nullptr || !record->messages.find(ordinal))
      return fmt::format("queue {}: ordinal {} came back ahead", queue.id, ordinal);
  for (const auto& [ordinal, retry] : queue.retries->messages()) {
    const auto message = record == nullptr ? std::nullopt : record->messages.find(ordinal);
    if (!message || message->size != retry.size || queue.returned->contains(ordinal) ||
        !queue.retries->by_due().contains({retry.due, ordinal}))
      return fmt::format("queue {}: ordinal {} waits", queue.id, ordinal);
  }
  std::uint64_t bytes = 0;
  for (const auto& [ordinal, retry] : queue.retries->messages())
    bytes += retry.size;
  if (queue.retries->size() != queue.retries->by_due().size() || bytes != queue.retries->bytes())
    return fmt::format("queue {}: {} wait", queue.id, queue.retries->size());
  std::string broken;
  if (record == nullptr) return broken;
  record->messages.for_each([&](const Message& message) {
    if (!queue.passed(message.ordinal)) return true;
    if (queue.checkouts.find(message.id) == nullptr && !queue.returned->contains(message.ordinal) &&
        !queue.retries->contains(message.ordinal) && !queue.hold.is_reserved(message.ordinal) &&
        !waits_for_its_key(queue, *record, message.ordinal))
      broken = fmt::format("queue {}: ordinal {} is forgotten", queue.id, message.ordinal);
    return broken.empty();
  });
  return broken;
}

std::string broken_in_consumers(const DispatchQueue& queue, const DispatcherConfig& config) {
  std::map<std::pair<SessionId, ConsumerNumber>, std::uint64_t> held;
  for (const auto& [message, checkout] : queue.checkouts.all())
    if (!checkout.settling || checkout.charged) ++held[{checkout.session, checkout.consumer}];
  std::size_t waiting = 0;
  queue.consumers.for_each_waiting([&](ConsumerState&) { ++waiting; });
  for (const auto& state : queue.consumers.all()) {
    waiting -= state->queued ? 1 : 0;
    if (state->queued != (has_credit(*state, config) && queue.consumers.may_be_served(*state)))
      return fmt::format("consumer {}: credit and ring differ", state->consumer.number);
    if (state->cursor) continue;  // a stream has no checkouts
    if (state->outstanding != held[{state->session, state->consumer.number}])
      return fmt::format("consumer {}: {} outstanding", state->consumer.number, state->outstanding);
  }
  return waiting == 0 ? "" : fmt::format("queue {}: a stranger in the ring", queue.id);
}

// A filtered consumer that waits for new messages has seen every ready message.
std::string broken_in_selections(const DispatchQueue& queue, const QueueRecord* record) {
  std::string broken;
  if (record == nullptr || queue.consumers.resting(Rest::end) == 0) return broken;
  for (const auto& state : queue.consumers.all()) {
    if (!state->selection || state->selection->rest != Rest::end) continue;
    record->messages.for_each([&](const Message& message) {
      if (queue.checkouts.find(message.id) == nullptr && !queue.hold.is_reserved(message.ordinal) &&
          !queue.retries->contains(message.ordinal) && !state->selection->has_seen(message.ordinal))
        broken = fmt::format("consumer {}: has not seen ordinal {}", state->consumer.number,
                             message.ordinal);
      return broken.empty();
    });
  }
  return broken;
}

}  // namespace

std::string broken_queue_invariant(const DispatchQueue& queue, const QueueRecord* record,
                                   const DispatcherConfig& config) {
  std::string broken = broken_in_checkouts(queue, record);
  if (broken.empty()) broken = broken_in_order(queue, record);
  if (broken.empty() && record != nullptr) broken = broken_key_invariant(queue, *record);
  if (broken.empty()) broken = broken_in_consumers(queue, config);
  if (broken.empty()) broken = broken_in_selections(queue, record);
  return broken;
}

}  // namespace warren::queue
