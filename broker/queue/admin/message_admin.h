// MessageAdmin: the leader's share of an operator's scans and changes of messages. Only the leader
// knows which messages consumers hold. Owned by a Dispatcher; pure.
#pragma once

#include "broker/base/ids.h"
#include "broker/queue/admin/scan_listing.h"
#include "broker/queue/dispatch/checkout_tracker.h"

namespace warren::queue {

struct DispatchContext;
struct DispatchQueue;

class MessageAdmin {
 public:
  MessageAdmin(DispatchContext& context, const CheckoutTracker& checkouts)
      : context_(context), checkouts_(checkouts) {}

  // Returns false if a consumer holds the message. The queue delivers nothing until the change is
  // applied, so the verdict is still true then, even for a message that becomes due in between.
  bool resolve_change(SessionId session, QueueId id, MessageId message);

  // As list_scan(), with the state of each message.
  ScanListing list(const QueueRecord& record, ScanScope scope, const ScanCursor& cursor,
                   const ScanLimits& limits) const;

 private:
  bool is_held(const DispatchQueue& queue, const Message& message) const;

  DispatchContext& context_;
  const CheckoutTracker& checkouts_;
};

}  // namespace warren::queue
