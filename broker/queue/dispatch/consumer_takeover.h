// MqttTakeover: gives an MQTT session's queue to the consumer with the highest epoch, without
// waiting for the previous consumer's node. It does not read the session's record, because the
// queue may be in another group. Owned by a Dispatcher; pure.
#pragma once

#include "broker/base/ids.h"
#include "broker/queue/delivery.h"

namespace warren::queue {

class CheckoutTracker;
class ConsumerAdmission;
class TouchBits;
struct DispatchContext;

class MqttTakeover {
 public:
  class PerQueue {
   public:
    bool has_owner() const { return bool(epoch_); }
    bool is_replaced(const Consumer& consumer) const {
      return consumer.mqtt_epoch && consumer.mqtt_epoch < epoch_;
    }
    // After a takeover, only the owner may claim or settle a message that is not checked out.
    // Otherwise later messages would reach the owner first.
    bool may_claim(const Consumer& consumer) const { return consumer.mqtt_epoch >= epoch_; }
    bool may_settle(SessionId session) const { return !epoch_ || session == session_; }

   private:
    friend class MqttTakeover;
    MqttEpoch epoch_;  // the highest in this term
    SessionId session_;
  };

  MqttTakeover(DispatchContext& context, TouchBits& touches, CheckoutTracker& checkouts,
               ConsumerAdmission& admission)
      : context_(context), touches_(touches), checkouts_(checkouts), admission_(admission) {}

  // Call before a consumer is admitted or restored. If its epoch is higher than the queue's, the
  // other MQTT consumers are cancelled and their messages are requeued.
  void on_consumer(SessionId session, const Consumer& consumer);

 private:
  DispatchContext& context_;
  TouchBits& touches_;
  CheckoutTracker& checkouts_;
  ConsumerAdmission& admission_;
};

}  // namespace warren::queue
