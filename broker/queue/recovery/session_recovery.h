// SessionRecovery: keeps a session's consumers and unacknowledged messages across a lost stream or
// a change of leader. An attaching session claims what it holds. What is not claimed within the
// grace period is requeued. Owned by a Dispatcher; pure. docs/internals/design.md §4.
#pragma once

#include <optional>
#include <set>
#include <span>

#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "broker/queue/delivery.h"
#include "broker/queue/dispatch/checkout_tracker.h"
#include "broker/queue/dispatch/consumer_admission.h"
#include "broker/queue/effects.h"
#include "broker/queue/recovery/dispatch_marks.h"
#include "broker/queue/recovery/failover_hold.h"
#include "broker/queue/recovery/grace_periods.h"
#include "broker/queue/recovery/touch_bits.h"

namespace warren::queue {

struct DispatchContext;
struct DispatchQueue;

class SessionRecovery {
 public:
  struct Parts {
    DispatchMarks& marks;
    TouchBits& touches;
    CheckoutTracker& checkouts;
    ConsumerAdmission& admission;
    FailoverHold& hold;
  };

  SessionRecovery(DispatchContext& context, const Parts& parts);

  // A new stream of the session. Consumers that it does not claim are removed, and messages are
  // requeued. REQUIRES: the batches that it has sent again are resolved.
  ClaimReply attach(SessionId session, std::span<const Claim> claims);
  // Adds the claims for a queue that has come from another group. REQUIRES: an attached session.
  ClaimReply attach_queue(SessionId session, QueueId id, std::span<const Claim> claims);
  // The stream is lost. The session keeps its messages for the grace period.
  void detach(SessionId session, BootTime now);
  // The session is dead or replaced by a newer incarnation. Its messages are requeued.
  void end_session(SessionId session);

  void on_absences(const Absences& absences) { graces_.on_absences(absences.nodes); }
  bool waits() const { return !graces_.empty(); }

  // --- After the machine has applied these.
  void on_lapse_applied(const Lapsed& lapse);
  // Ends the sessions of that node up to this incarnation.
  void on_end_applied(SessionId ended);

  std::optional<BootTime> next_deadline() const { return graces_.next_end(); }
  // Ends the grace periods that are over.
  void tick();
  void clear() { graces_.clear(); }

 private:
  void apply_claim(SessionId session, const Claim& claim, ClaimReply& reply,
                   std::set<MessageId>& kept);
  bool claim_message(DispatchQueue*, SessionId, const Claim&, const Held&, ClaimReply& reply);
  void renew_claim(DispatchQueue& queue, SessionId session, const Held& held, ClaimReply& reply);
  void requeue_unclaimed(DispatchQueue& queue, SessionId session, const std::set<MessageId>& kept);
  void end_session_grace(DispatchQueue& queue, SessionId session);

  DispatchContext& context_;
  DispatchMarks& marks_;
  TouchBits& touches_;
  CheckoutTracker& checkouts_;
  ConsumerAdmission& admission_;
  FailoverHold& hold_;
  GracePeriods graces_;  // of the sessions that were attached in this term
};

}  // namespace warren::queue
