// Whether the deletion of an unused queue waits for its delayed messages. Pure.
#pragma once

#include "broker/catalog/definitions.h"
#include "broker/catalog/jms/subscription_filter.h"

namespace warren::catalog {

// A subscription of STOMP or JMS that is not durable must end with its last consumer. Its binding
// could otherwise bring further delayed messages for ever. `queue` may be null.
inline bool waits_for_delayed_messages(const QueueInfo* queue) {
  return queue == nullptr || !queue->auto_delete ||
         !(queue->name.starts_with("stomp-subscription-") ||
           queue->name.starts_with(shared_subscription_prefix));
}

}  // namespace warren::catalog
