// CheckoutTracker: follows each delivered message until it is acknowledged or requeued, and decides
// which settles the leader accepts. Owned by a Dispatcher; pure. docs/internals/design.md §3.
#pragma once

#include <cstddef>
#include <vector>

#include "broker/base/ids.h"
#include "broker/queue/client_command.h"
#include "broker/queue/delivery.h"
#include "broker/queue/dispatch/checkouts.h"
#include "broker/queue/effects.h"
#include "broker/queue/handout.h"
#include "broker/queue/limits/queue_limits.h"
#include "broker/queue/limits/retry_delays.h"
#include "broker/queue/state/queue_record.h"

namespace warren::queue {

struct DispatchContext;
struct DispatchQueue;
struct Ready;

class CheckoutTracker {
 public:
  class PerQueue {
   public:
    // True while messages of a lost consumer wait for the log to count their return. Later
    // messages must not overtake them.
    bool blocks_delivery() const { return returning_ > 0; }

   private:
    friend class CheckoutTracker;
    std::size_t returning_ = 0;
  };

  CheckoutTracker(DispatchContext& context, QueueLimits& limits, RetryDelays& retries)
      : context_(context), limits_(limits), retries_(retries) {}

  // `consumer` is ConsumerNumber() for a get. REQUIRES: the message was taken from the ready ones.
  Handout check_out(DispatchQueue& queue, const QueueRecord& record, const Ready& next,
                    SessionId session, ConsumerNumber consumer);
  // In this term, or possibly by an earlier leader.
  bool was_delivered(const DispatchQueue& queue, Ordinal ordinal) const;
  // True if the session may hold this message from an earlier delivery, in this term or before.
  // REQUIRES: the message exists and is not checked out.
  bool may_be_held(const DispatchQueue& queue, SessionId session, Ordinal ordinal,
                   CheckoutId checkout) const;
  // Records a checkout for which may_be_held() is true, and sets its `ahead`.
  void adopt(DispatchQueue& queue, MessageId message, Checkout checkout);
  // For a new leader: marks the messages of prepared transactions as being settled.
  void adopt_locked();

  // Returns true if the settle is to be proposed. An ack or reject frees the consumer's credit at
  // once; a requeue frees it when it is applied.
  bool resolve_settle(SessionId session, QueueId id, const Held& held, SettleKind kind);
  // The messages that a purge must not remove, in order.
  std::vector<MessageId> spared_by_purge(const DispatchQueue& queue) const;

  // --- After the machine has applied these.
  void on_settled(const MessageRef& ref);
  void on_returned(const MessageRef& ref);
  void on_purged(DispatchQueue& queue);

  // --- Requeuing without a settle.
  // REQUIRES: the message is checked out. `seen`: a client may have seen it.
  void requeue(DispatchQueue& queue, MessageId message, bool seen = true);
  // Requeues a message of a lost session. If the queue counts returns, the log does so first.
  void reclaim(DispatchQueue& queue, MessageId message);
  // Requeues the messages whose consumer no longer exists. Those that are being settled may still
  // return, so deliveries wait for them.
  void requeue_orphans(DispatchQueue& queue);
  // Requeues deliveries that never reached a client.
  void take_back(SessionId session, const Unseen& unseen);

 private:
  bool resolve_older_settle(SessionId session, const QueueRecord& record, const Held& held);
  void end_checkout(DispatchQueue& queue, MessageId message);

  DispatchContext& context_;
  QueueLimits& limits_;
  RetryDelays& retries_;
};

}  // namespace warren::queue
