// ConsumerTakeover: gives a queue to the consumer with the highest fencing epoch, without waiting
// for the previous consumer's node. It only compares the consumers' epochs, because these may come
// from another group. Owned by a Dispatcher; pure.
#pragma once

#include "broker/base/ids.h"
#include "broker/queue/delivery.h"

namespace warren::queue {

class CheckoutTracker;
class ConsumerAdmission;
class TouchBits;
struct DispatchContext;

class ConsumerTakeover {
 public:
  class PerQueue {
   public:
    bool has_owner() const { return bool(epoch_); }
    bool is_replaced(const Consumer& consumer) const {
      return consumer.fencing_epoch && consumer.fencing_epoch < epoch_;
    }
    // After a takeover, only the owner may claim or settle a message that is not checked out.
    // Otherwise later messages would reach the owner first.
    bool may_claim(const Consumer& consumer) const { return consumer.fencing_epoch >= epoch_; }
    bool may_settle(SessionId session) const { return !epoch_ || session == session_; }

   private:
    friend class ConsumerTakeover;
    FencingEpoch epoch_;  // the highest in this term
    SessionId session_;
  };

  ConsumerTakeover(DispatchContext& context, TouchBits& touches, CheckoutTracker& checkouts,
                   ConsumerAdmission& admission)
      : context_(context), touches_(touches), checkouts_(checkouts), admission_(admission) {}

  // Call before a consumer is admitted or restored. If its epoch is higher than the queue's, the
  // other consumers with an epoch are cancelled and their messages are requeued.
  void on_consumer(SessionId session, const Consumer& consumer);

 private:
  DispatchContext& context_;
  TouchBits& touches_;
  CheckoutTracker& checkouts_;
  ConsumerAdmission& admission_;
};

}  // namespace warren::queue
