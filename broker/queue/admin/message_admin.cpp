#include "broker/queue/admin/message_admin.h"

#include "broker/queue/dispatch/dispatch_context.h"

namespace warren::queue {

bool MessageAdmin::resolve_change(SessionId session, QueueId id, MessageId message) {
  DispatchQueue& queue = context_.queues.at(id);
  queue.freezers.edit().push_back(session);
  const QueueRecord* record = context_.machine.find(id);
  const auto found = record == nullptr ? std::nullopt : record->messages.find(message);
  return !found || record->stream || !is_held(queue, *found);
}

// A settle that is on its way is applied before any later change, so its message is not held. After
// a failover, a session that has yet to attach may hold anything that an earlier leader delivered.
bool MessageAdmin::is_held(const DispatchQueue& queue, const Message& message) const {
  if (const Checkout* checkout = queue.checkouts.find(message.id)) return !checkout->settling;
  if (queue.retries->contains(message.ordinal)) return false;
  return queue.hold.is_reserved(message.ordinal) ||
         (queue.hold.is_on() && checkouts_.was_delivered(queue, message.ordinal));
}

ScanListing MessageAdmin::list(const QueueRecord& record, ScanScope scope, const ScanCursor& cursor,
                               const ScanLimits& limits) const {
  const DispatchQueue* queue = context_.queues.find(record.id);
  if (queue == nullptr || record.stream) return list_scan(record, {}, scope, cursor, limits);
  ScanListing listing = list_scan(record, *queue->retries, scope, cursor, limits);
  for (ScanListing::Item& item : listing.items) {
    if (item.state != MessageState::ready) continue;
    // A consumer's settle, such as that of an open transaction, has not taken effect yet.
    const Checkout* checkout = queue->checkouts.find(item.message.id);
    if (checkout != nullptr ? checkout->session != SessionId() : is_held(*queue, item.message))
      item.state = MessageState::unacknowledged;
  }
  return listing;
}

}  // namespace warren::queue
