// SessionRecovery: keeps a session's consumers and unacknowledged messages across a lost stream or
// a change of leader. An attaching session claims what it holds. What is not claimed within the
// grace period is requeued. Owned by a Dispatcher; pure. docs/internals/design.md §4.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <span>
#include <utility>

#include "broker/base/clock.h"
#include "broker/base/ids.h"
#include "broker/base/lazy.h"
#include "broker/queue/delivery.h"
#include "broker/queue/dispatch/checkout_tracker.h"
#include "broker/queue/dispatch/consumer_admission.h"
#include "broker/queue/effects.h"
#include "broker/queue/limits/queue_limits.h"
#include "broker/queue/recovery/failover_marks.h"

namespace warren::queue {

struct DispatchContext;
struct DispatchQueue;

class SessionRecovery {
 public:
  class PerQueue {
   public:
    // True while a new leader waits for sessions that may hold messages of the queue.
    bool on_hold() const { return !awaited_->empty(); }
    bool awaits_other_than(SessionId session) const {
      return awaited_->size() > awaited_->count(session);
    }

   private:
    friend class SessionRecovery;
    Lazy<std::set<SessionId>> awaited_;
  };

  SessionRecovery(DispatchContext& context, FailoverMarks& marks, QueueLimits& limits,
                  CheckoutTracker& checkouts, ConsumerAdmission& admission)
      : context_(context),
        marks_(marks),
        limits_(limits),
        checkouts_(checkouts),
        admission_(admission) {}

  // Puts the queues with touch bits on hold, until their sessions attach or the grace period ends.
  void begin_term();
  bool is_on_hold(QueueId id) const { return on_hold_.contains(id); }

  // A new stream of the session. Consumers that it does not claim are removed, and messages are
  // requeued. REQUIRES: the batches that it has sent again are resolved.
  ClaimReply attach(SessionId session, std::span<const Claim> claims);
  // The stream is lost. The session keeps its messages for the grace period.
  void detach(SessionId session, BootTime now);
  // The session is dead or replaced by a newer incarnation. Its messages are requeued.
  void end_session(SessionId session);

  // --- After the machine has applied these.
  void on_lapse_applied(const Lapsed& lapse);
  // Ends the sessions of that node up to this incarnation.
  void on_end_applied(SessionId ended);
  void on_removed(const DispatchQueue& queue);

  std::optional<BootTime> next_deadline() const;
  // Ends the grace periods that are over.
  void tick();
  void clear();

 private:
  bool claim_message(DispatchQueue*, SessionId, const Claim&, const Held&, ClaimReply& reply);
  void renew_claim(DispatchQueue& queue, SessionId session, const Held& held, ClaimReply& reply);
  void requeue_unclaimed(DispatchQueue& queue, SessionId session, const std::set<MessageId>& kept);
  void stop_awaiting(SessionId session);
  void stop_awaiting(DispatchQueue& queue, SessionId session);
  Milliseconds grace_of(QueueId id) const;
  void end_leader_grace();
  void end_session_grace(DispatchQueue& queue, SessionId session);

  DispatchContext& context_;
  FailoverMarks& marks_;
  QueueLimits& limits_;
  CheckoutTracker& checkouts_;
  ConsumerAdmission& admission_;
  std::set<QueueId> on_hold_;
  // Auto-delete and x-expires queues whose consumers may have failed with the previous leader.
  std::set<QueueId> maybe_unused_;
  std::optional<BootTime> leader_grace_ends_;  // for both of these
  // For each detached session: when its grace period ends in each queue.
  std::map<SessionId, std::set<std::pair<BootTime, QueueId>>> session_graces_;
};

}  // namespace warren::queue
